using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Constraints;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Sharing.DeadLetters;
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
        int backoffMs = Read(GroupConfigs.ShareReleaseBackoffMs);
        bool hasDeadLetters = DeadLetterSettings.TopicIn(own) is not null;
        bool hasLimit = own.ContainsKey(GroupConfigs.ShareDeliveryCountLimit.Name) || broker.IsSet(SharingConfigs.GroupShareDeliveryCountLimit);
        Partition = new()
        {
            LockDurationMs = Bounded(GroupConfigs.ShareRecordLockDurationMs),
            DeliveryLimit = Bounded(GroupConfigs.ShareDeliveryCountLimit),
            GivesUp = hasLimit || hasDeadLetters,
            MaxInFlight = Bounded(GroupConfigs.SharePartitionMaxRecordLocks),
            HasDeadLetters = hasDeadLetters,
            AllowsRenewal = Read(GroupConfigs.ShareRenewAcknowledgeEnable),
            Backoff = Read(GroupConfigs.ShareReleaseBackoffMode) switch
            {
                "fixed" => new(backoffMs, backoffMs),
                "exponential" => new(backoffMs, Read(GroupConfigs.ShareReleaseBackoffMaxMs)),
                _ => default,
            },
        };
        IsReadCommitted = Read(GroupConfigs.ShareIsolationLevel) == "read_committed";
        string reset = Read(GroupConfigs.ShareAutoOffsetReset);
        ResetAge = reset == "earliest" ? TimeSpan.MaxValue : ShareOffsetResetConstraint.DurationOf(reset);

        T Read<T>(ConfigKey<T> key) => GroupConfiguration.Get(key, own, broker);

        int Bounded(ConfigKey<int> key) =>
            int.TryParse(own.GetValueOrDefault(key.Name), CultureInfo.InvariantCulture, out int value)
            ? Math.Min(Math.Max(value, broker.Get(key.Definition.MinKey!)), broker.Get(key.Definition.MaxKey!))
            : Read(key);
    }

    public SharePartitionSettings Partition { get; }

    /// <summary>Pauses new deliveries, because the memory budget has no room for more waiting records.</summary>
    public SharePartitionSettings PartitionWithoutRoom => field ??= Partition with { MaxWaiting = 1 };

    public bool IsReadCommitted { get; }

    /// <summary>The age of the first record that the group reads in a new partition: null for <c>latest</c>, the maximum for <c>earliest</c>.</summary>
    public TimeSpan? ResetAge { get; }

    /// <summary>Whether these settings were made from this very set of values.</summary>
    public bool IsOf(IReadOnlyDictionary<string, string> own) => ReferenceEquals(own, _own);

    public static IReadOnlyDictionary<string, string> ValuesOf(string groupId, MetadataImage image) =>
        image.Configurations.Of(new(ConfigResourceType.Group, groupId));
}
