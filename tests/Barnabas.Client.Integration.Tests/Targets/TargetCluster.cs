namespace Barnabas.Client.Integration.Tests.Targets;

/// <summary>
/// A cluster that suites run against, one for all of them: it starts when the first asks for it. Suites keep out of each other's way by names of their
/// own. Thread-safe.
/// </summary>
public abstract class TargetCluster : IAsyncLifetime
{
    private readonly Lazy<Task> _started;
    private int _names;

    protected TargetCluster() => _started = new(StartAsync);

    /// <summary>Once it has started.</summary>
    public abstract string BootstrapServers { get; }

    /// <summary>Only Apache Kafka 3.9 in ZooKeeper mode is expected to lack a quorum, features and the newest requests.</summary>
    public virtual bool IsApache39 => false;

    /// <summary>Records of the suites are from 1970: half a minute after the start of the broker, and every five minutes, it would delete them.</summary>
    protected static (string Key, string Value) KeepsOldRecords => ("log.retention.ms", "-1");

    /// <summary>Groups settle at the pace of heartbeats; where Kafka has seconds, tests have a tenth of one.</summary>
    protected static (string Key, string Value)[] Settings { get; } =
    [
        ("group.initial.rebalance.delay.ms", "0"),
        KeepsOldRecords,
        ("offsets.topic.num.partitions", "4"),
        ("group.consumer.min.heartbeat.interval.ms", "100"),
        ("group.consumer.heartbeat.interval.ms", "100"),
        ("group.consumer.min.assignment.interval.ms", "0"),
        ("group.consumer.assignment.interval.ms", "0"),
        ("group.share.assignment.interval.ms", "0"),
        ("group.share.min.record.lock.duration.ms", "1000"),
        ("share.coordinator.state.topic.num.partitions", "2"),
        ("share.coordinator.state.topic.replication.factor", "1"),
        ("share.coordinator.state.topic.min.isr", "1"),
    ];

    /// <summary>Fails or skips the test if the start did.</summary>
    public Task ReadyAsync() => _started.Value;

    public string NewName(string what) => $"{what}-{Interlocked.Increment(ref _names)}-{Environment.ProcessId}";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_started.IsValueCreated)
        {
            // The tests have reported a start that failed or was skipped.
            await _started.Value.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await StopAsync();
        }

        GC.SuppressFinalize(this);
    }

    protected abstract Task StartAsync();

    /// <summary>Also called if the start has failed.</summary>
    protected abstract ValueTask StopAsync();
}
