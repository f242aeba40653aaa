@rem Resets the offsets of a Kafka Streams application, and deletes its internal topics.
@"%~dp0barnabas.bat" streams-application-reset %*
