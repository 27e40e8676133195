# docker build -t eventlog . && docker run -p 9092:9092 eventlog
FROM busybox
COPY eventlog /bin/
EXPOSE 9092 29092
HEALTHCHECK --interval=2s CMD nc 127.0.0.1 9092 </dev/null
# Only a log in memory is served in plaintext unless the user asks for it.
ENTRYPOINT ["sh", "-c", "for word; do [ \"$word\" != --memory ] || open=--insecure-plaintext; done; exec eventlog serve --listen 0.0.0.0:9092 --listen 0.0.0.0:29092 $open \"$@\"", "eventlog"]
CMD ["--memory", "--advertise", "localhost:9092"]
