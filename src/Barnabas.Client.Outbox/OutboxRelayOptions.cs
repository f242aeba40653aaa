using Barnabas.Client.Producing;

namespace Barnabas.Client.Outbox;

/// <summary>Settings of the relay that sends an outbox's records. Immutable.</summary>
public sealed record OutboxRelayOptions
{
    /// <summary>
    /// How often an idle relay looks for records; 500 ms by default. Records that its own process saves outside an
    /// explicit transaction wake it at once.
    /// </summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long the active relay may be silent before another instance takes over; 10 seconds by default. Use the same
    /// value in all instances.
    /// </summary>
    public TimeSpan LeaseTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The most records in one Kafka transaction, and so the most that one failure can duplicate.</summary>
    /// <remarks>The default is 500. A batch also ends when it reaches 4 MiB.</remarks>
    public int MaxBatchRecords { get; init; } = 500;

    /// <summary>
    /// Changes the options of the relay's producer, which come from <c>AddKafkaDefaults</c>. Serializers are ignored, and <c>acks</c> is always <c>all</c>.
    /// </summary>
    /// <remarks>
    /// <para>For example, <c>options =&gt; options with { CompressionType = CompressionCodec.Lz4 }</c>.</para>
    /// <para>
    /// Unless they are set here, <c>max.block.ms</c> is at most 10 seconds, and <c>metadata.max.age.ms</c> at most 5
    /// seconds.
    /// </para>
    /// </remarks>
    public Func<ProducerOptions, ProducerOptions>? Producer { get; init; }

    /// <summary>The pause after a failure. A standby looks at the lease more often, so it takes over if this instance is the problem.</summary>
    internal TimeSpan RetryDelay => LeaseTimeout / 5;

    internal TimeSpan StandbyInterval => LeaseTimeout / 10;

    internal TimeSpan RenewalInterval => LeaseTimeout / 4;

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(PollInterval, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(PollInterval, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(LeaseTimeout, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(LeaseTimeout, TimeSpan.FromDays(1));
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(MaxBatchRecords);
    }
}
