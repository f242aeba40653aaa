using System.Collections.Concurrent;
using System.Diagnostics.Tracing;

namespace Barnabas.LoadGenerator.Report;

/// <summary>
/// Logs this process's allocations, and each pause of its collector in the form that the JVM uses. A pause lasts from the request
/// to stop the threads until they all may run again. The runtime delivers its events on one thread.
/// </summary>
internal sealed class CollectionLog : EventListener
{
    private const EventKeywords Collector = (EventKeywords)1;
    private const uint ForCollection = 1;
    private const uint ForBackgroundCollection = 6;

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Dictionary<long, (DateTime Began, string Cause)> _pausesByThread = [];

    public static void WriteEverySecond(string path)
    {
        using var log = new CollectionLog();
        using var file = new StreamWriter(path);
        long before = 0;
        while (true)
        {
            Thread.Sleep(TimeSpan.FromSeconds(1));
            while (log._lines.TryDequeue(out string? line))
            {
                file.WriteLine(line);
            }

            long total = GC.GetTotalAllocatedBytes();
            file.WriteLine($"[{TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()}ms] Allocated {total - before}");
            file.Flush();
            before = total;
        }
    }

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "Microsoft-Windows-DotNETRuntime")
        {
            EnableEvents(eventSource, EventLevel.Informational, Collector);
        }
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        long thread = eventData.OSThreadId;
        switch (eventData.EventName)
        {
            case "GCSuspendEEBegin_V1" when Field("Reason") is ForCollection or ForBackgroundCollection:
                _pausesByThread[thread] = (eventData.TimeStamp, "in a background collection");
                break;
            case "GCStart_V2" when _pausesByThread.TryGetValue(thread, out var pause):
                _pausesByThread[thread] = (pause.Began, $"generation {Field("Depth")}, reason {Field("Reason")}, type {Field("Type")}");
                break;
            case "GCRestartEEEnd_V1" when _pausesByThread.Remove(thread, out var pause):
                long at = new DateTimeOffset(pause.Began).ToUnixTimeMilliseconds();
                double milliseconds = (eventData.TimeStamp - pause.Began).TotalMilliseconds;
                _lines.Enqueue(FormattableString.Invariant($"[{at}ms] Pause ({pause.Cause}) {milliseconds:0.000}ms"));
                break;
        }

        uint Field(string name) => (uint)eventData.Payload![eventData.PayloadNames!.IndexOf(name)]!;
    }
}
