using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Constraints;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Sharing;

/// <summary>What the leaders of a share group's partitions need from the configurations of the group and the broker. Immutable.</summary>
internal sealed class ShareGroupSettings
{
    private readonly IReadOnlyDictionary<string, string> _own;

    /// <summary>The values have been validated before they entered the metadata, but perhaps against other bounds than this broker's.</summary>
    public ShareGroupSettings(IReadOnlyDictionary<string, string> own, BrokerConfiguration broker)
    {
        _own = own;
        int backoffMs = Number("share.release.backoff.ms");
        Partition = new()
        {
            LockDurationMs = Bounded("record.lock.duration.ms"),
            DeliveryLimit = Bounded("delivery.count.limit"),
            MaxInFlight = Bounded("partition.max.record.locks"),
            AllowsRenewal = !Text("share.renew.acknowledge.enable").Equals("false", StringComparison.OrdinalIgnoreCase),
            Backoff = Text("share.release.backoff.mode") switch
            {
                "fixed" => new(backoffMs, backoffMs),
                "exponential" => new(backoffMs, Number("share.release.backoff.max.ms")),
                _ => default,
            },
        };
        IsReadCommitted = Text("share.isolation.level") == "read_committed";
        string reset = Text("share.auto.offset.reset");
        ResetAge = reset == "earliest" ? TimeSpan.MaxValue : ShareOffsetResetConstraint.DurationOf(reset);

        int Bounded(string key) => int.TryParse(own.GetValueOrDefault($"share.{key}"), CultureInfo.InvariantCulture, out int value)
            ? Math.Min(Math.Max(value, (int)broker.Value($"group.share.min.{key}")!), (int)broker.Value($"group.share.max.{key}")!)
            : (int)broker.Value($"group.share.{key}")!;
    }

    public SharePartitionSettings Partition { get; }

    public bool IsReadCommitted { get; }

    /// <summary>The age of the first record that the group reads in a new partition: null for <c>latest</c>, the maximum for <c>earliest</c>.</summary>
    public TimeSpan? ResetAge { get; }

    /// <summary>Whether these settings were made from this very set of values.</summary>
    public bool IsOf(IReadOnlyDictionary<string, string> own) => ReferenceEquals(own, _own);

    public static IReadOnlyDictionary<string, string> ValuesOf(string groupId, MetadataImage image) =>
        image.Configurations.Of(new(ConfigResourceType.Group, groupId));

    private string Text(string key) => (_own.GetValueOrDefault(key) ?? ConfigTable.Group[key].DefaultText!).Trim();

    private int Number(string key) => int.TryParse(Text(key), CultureInfo.InvariantCulture, out int value) ? value : (int)ConfigTable.Group[key].DefaultValue!;
}
