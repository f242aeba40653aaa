using System.Text;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Copying;

/// <summary>The value of <c>barnabas.mirror</c> while a topic is a copy, which only copy requests may write to. Immutable.</summary>
/// <param name="SourceCluster">The id of the cluster that is copied, or <see cref="Backup"/>.</param>
/// <param name="DestinationCluster">The id of the cluster in which the copy began.</param>
/// <param name="SourceTopic">Empty if the source has no topic ids.</param>
internal sealed record MirrorSetting(string SourceCluster, string DestinationCluster, Guid SourceTopic)
{
    public const string Key = "barnabas.mirror";

    /// <summary>The value of a former copy, which clients may write to.</summary>
    public const string Ended = "ended";

    /// <summary>The source of a deleted topic that is being brought back from the store.</summary>
    public const string Backup = "backup";

    private const string Prefix = "copying:";

    /// <summary>Follows the destination's id.</summary>
    private const string OriginalSuffix = "~original";

    /// <summary>Whether the topic keeps its own settings and old records, as the main cluster's topics do in a failback.</summary>
    public bool IsOriginal => DestinationCluster.EndsWith(OriginalSuffix, StringComparison.Ordinal);

    /// <summary>A checksum of the value. A copy request carries it, so that a writer with another source is refused.</summary>
    public uint Id => Crc32C.Compute(Encoding.UTF8.GetBytes(ToString()));

    /// <summary>Returns null unless the value is that of a copy.</summary>
    public static MirrorSetting? Parse(string? value)
    {
        if (value is null || !value.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return null;
        }

        string[] ids = value[Prefix.Length..].Split('/');
        Guid topic = Guid.Empty;
        return ids.Length == 2 || (ids.Length == 3 && KafkaUuid.TryParse(ids[2], out topic))
            ? new MirrorSetting(Uri.UnescapeDataString(ids[0]), Uri.UnescapeDataString(ids[1]), topic)
            : null;
    }

    /// <summary>Returns null unless the settings are those of a copy.</summary>
    public static MirrorSetting? Of(IReadOnlyDictionary<string, string> settings) => Parse(settings.GetValueOrDefault(Key));

    /// <summary>Whether a restore holds the topic with this value.</summary>
    public static bool IsOfRestore(string? value) => Parse(value)?.SourceCluster == Backup;

    public MirrorSetting AsOriginalIf(bool isOriginal) =>
        isOriginal && !IsOriginal ? this with { DestinationCluster = DestinationCluster + OriginalSuffix } : this;

    /// <summary>The ids of clusters are escaped, because Kafka accepts any text for them.</summary>
    public override string ToString()
    {
        string clusters = $"{Prefix}{Uri.EscapeDataString(SourceCluster)}/{Uri.EscapeDataString(DestinationCluster)}";
        return SourceTopic == Guid.Empty ? clusters : $"{clusters}/{KafkaUuid.ToText(SourceTopic)}";
    }
}
