services:
  job:
    image: ${REGISTRY}/box
    command: sh -c '. /probes/probe.sh; tell failing job starts; exit 3'
  dependent:
    image: ${REGISTRY}/box
    command: sh -c '. /probes/probe.sh; tell dependent starts'
    depends_on:
      job: { condition: service_completed_successfully }
