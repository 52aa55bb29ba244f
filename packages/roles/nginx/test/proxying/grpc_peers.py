"""`server` prints its port and echoes; `client TARGET HOST` prints what three calls give, a line each."""
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc


def describe(request, context):
    if request == b"missing":
        context.abort(grpc.StatusCode.NOT_FOUND, "no such thing")
    seen = dict(context.invocation_metadata())
    return b"%d %s %s" % (len(request), seen["x-forwarded-proto"].encode(), seen["x-team"].encode())


def serve():
    handlers = {
        "Describe": grpc.unary_unary_rpc_method_handler(describe),
        "Chat": grpc.stream_stream_rpc_method_handler(lambda requests, _: (one.upper() for one in requests)),
    }
    server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler("test.Echo", handlers)])
    print(server.add_insecure_port("127.0.0.1:0"), flush=True)
    server.start()
    sys.stdin.read()
    server.stop(0)


def call(target, host):
    channel = grpc.insecure_channel(target, [("grpc.default_authority", host), ("grpc.enable_http_proxy", 0)])
    unary = channel.unary_unary("/test.Echo/Describe")
    print(unary(b"x" * 2_000_000).decode())
    print(b" ".join(channel.stream_stream("/test.Echo/Chat")(iter([b"a", b"b"]))).decode())
    try:
        unary(b"missing")
    except grpc.RpcError as error:
        print(error.code().name, error.details())


serve() if sys.argv[1] == "server" else call(*sys.argv[2:])
