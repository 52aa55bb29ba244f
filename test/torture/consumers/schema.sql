-- The store of the roles. No table has a unique key, so an event that is applied twice leaves two rows.
create table deliveries (id serial, consumer text, number int);
create index on deliveries (consumer, id);
create table task_runs (id serial, fence int, number int);
create table ledger (fence int, stored_position text);
insert into ledger values (0, null);

create function deliver (consumer text, numbers int[]) returns void language sql as $$
  insert into deliveries (consumer, number) select consumer, unnest(numbers)
$$;

create function take_over (own_fence int, node text) returns text language plpgsql as $$
begin
  -- A process that is restarted keeps its fence, so it waits until the earlier session of its node has ended.
  perform pg_advisory_lock(hashtext(node));
  update ledger set fence = own_fence where fence <= own_fence;
  if not found then raise 'fenced out'; end if;
  return (select stored_position from ledger);
end $$;

create function book (own_fence int, numbers int[], last_position text) returns void language plpgsql as $$
begin
  update ledger set stored_position = last_position where fence = own_fence;
  if not found then raise 'fenced out'; end if;
  perform deliver('ledger', numbers);
end $$;
