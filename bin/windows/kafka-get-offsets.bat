@rem Shows the start and end offsets of partitions, or the offset for a timestamp.
@"%~dp0barnabas.bat" get-offsets %*
