using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Health;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Samples the waiting work of a hosted consumer or a queue service, and reports what has stalled. Thread-safe.</summary>
/// <param name="context">The service.</param>
/// <param name="cluster">Its consumer's metadata.</param>
/// <param name="topics">The topics that it reads by name.</param>
/// <param name="waiting">The work that only its loop knows of.</param>
/// <param name="cause">A recent failure, which may explain a stall but never makes one.</param>
internal sealed class ServiceHealth(
    HandlingContext context, ClusterClient cluster, string[] topics, Func<IEnumerable<WaitingWork>> waiting, Func<Trouble?> cause)
{
    private const int MaxReasons = 4;
    private const int SamplesPerRefresh = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly ProgressMeter _meter = new(context.Service.StallTime);
    private readonly long _started = context.Time.GetTimestamp();

    /// <summary>Only new metadata shows added partitions and topics. An application that has chosen its age keeps it.</summary>
    private readonly bool _refreshes = context.Client.MetadataMaxAgeMs == new ConsumerOptions().MetadataMaxAgeMs;

    private ITimer? _timer;
    private int _samples;
    private bool _isReported;

    /// <summary>Null unless work has waited for too long without progress.</summary>
    public Trouble? Check()
    {
        WaitingWork[] work = [.. UnknownTopics(), .. context.Waits.Waiting, .. context.Progress.Waiting, .. waiting()];
        TimeSpan now = context.Time.GetElapsedTime(_started);
        List<Trouble> stalls;
        lock (_gate)
        {
            stalls = _meter.Sample(work, now);
        }

        if (stalls.Count == 0)
        {
            return null;
        }

        Trouble? outage = cluster.LastMetadataError is { } error ? new Trouble($"cannot reach the cluster: {error.TrimEnd('.')}") : null;
        stalls.InsertRange(0, new[] { cause(), outage }.OfType<Trouble>());
        string text = string.Join("; it ", stalls.Select(static stall => stall.Description).Distinct().Take(MaxReasons));
        return new Trouble(text, stalls.Find(static stall => stall.Cause is not null)?.Cause);
    }

    /// <summary>Samples until <see cref="Stop"/>, and warns once of each stall, for applications without a health check.</summary>
    public void Start(CancellationToken stopping) => _timer = context.Time.CreateTimer(_ => OnTimer(stopping), null, Interval, Interval);

    /// <summary>Call before the consumer is closed.</summary>
    public void Stop()
    {
        _timer?.Dispose();
        lock (_gate)
        {
            _timer = null;
        }
    }

    private void OnTimer(CancellationToken stopping)
    {
        if (stopping.IsCancellationRequested)
        {
            return;
        }

        if (_refreshes && Interlocked.Increment(ref _samples) % SamplesPerRefresh == 0)
        {
            Refresh();
        }

        Trouble? stall = Check();
        if (!Interlocked.Exchange(ref _isReported, stall is not null) && stall is not null)
        {
            ConsumerServiceLog.Stalled(context.Logger, stall.Cause, context.Service.Subscription, stall.Description);
        }
    }

    private void Refresh()
    {
        lock (_gate)
        {
            if (_timer is not null)
            {
                cluster.RequestUpdate();
            }
        }
    }

    /// <summary>The service cannot learn what waits in these topics.</summary>
    private IEnumerable<WaitingWork> UnknownTopics()
    {
        if (cluster.LastMetadataError is not null)
        {
            yield return new WaitingWork(cluster, new Trouble("gets no metadata"));
        }

        ClusterView view = cluster.View;
        foreach (TopicView topic in topics.Select(view.FindTopic).OfType<TopicView>().Where(static topic => topic.Error != ErrorCode.None))
        {
            string state = topic.Error == ErrorCode.UnknownTopicOrPartition ? "does not exist" : $"has the error {topic.Error}";
            yield return new WaitingWork((topic.Name, "metadata"), new Trouble($"waits for the topic {topic.Name}, which {state}"));
        }
    }
}
