# Every instruction. LABEL and MAINTAINER only have to be accepted, since no container sees them.
FROM scratch AS base
COPY busybox /bin/
RUN ["/bin/busybox", "sh", "-c", "/bin/busybox --install -s /bin && mkdir -m 1777 /tmp /kept && echo image > /kept/seed"]
ONBUILD ENV TRIGGERED=onbuild

FROM base AS chosen
MAINTAINER nobody
LABEL purpose=conformance
ARG GIVEN=default
ENV OF_ARG=$GIVEN SPACED="two words"
COPY --chown=1000:50 probes /probes
ADD added.tar.gz passwd group /etc/
SHELL ["/bin/env", "CHOSEN_SHELL=yes", "/bin/sh", "-c"]
WORKDIR /work
USER app
VOLUME /kept
EXPOSE 8000
STOPSIGNAL SIGQUIT
HEALTHCHECK --interval=100s --timeout=10m CMD sh /probes/checks.sh noted
ENTRYPOINT ["sh", "/probes/built.sh"]
CMD in shell form

FROM chosen AS other
ENV STAGE=other
