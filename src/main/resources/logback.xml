<?xml version="1.0" encoding="UTF-8"?>
<!-- One line per event on stderr: time (UTC), level, thread, class, text; or JSON (log.format). HOLDFAST_LOG sets the level (TRACE, DEBUG, INFO,
     WARN, ERROR, OFF). The property holdfast.log overrides it. Only the commands that run a server load this file. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="holdfast.util.LogEncoder">
      <!-- A line break inside a message could forge a log event, and a bidirectional control could reorder the line. -->
      <pattern>%d{"yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", UTC} %-5level [%thread] %logger{0}: %replace(%replace(%msg){'\R+', ' | '}){'[\u061C\u200E\u200F\u202A-\u202E\u2066-\u2069]', '?'}%n</pattern>
    </encoder>
  </appender>
  <appender name="queue" class="holdfast.util.LogQueue">
    <appender-ref ref="stderr"/>
  </appender>
  <!-- Jetty's warnings quote untrusted input. -->
  <logger name="org.eclipse.jetty" level="${holdfast.log.jetty:-ERROR}"/>
  <logger name="org.jline" level="OFF"/>
  <!-- It may quote tokens. -->
  <logger name="org.jose4j" level="OFF"/>
  <logger name="org.sqlite" level="WARN"/>
  <root level="${holdfast.log:-${HOLDFAST_LOG:-INFO}}">
    <appender-ref ref="queue"/>
  </root>
</configuration>
