using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>What a topic's settings keep. A limit that does not apply is <see cref="long.MaxValue"/>.</summary>
internal readonly record struct Retention((bool Compacts, bool Deletes) Policy, long Ms, long Bytes)
{
    public static Retention Of(TopicFacts topic)
    {
        return new Retention((topic.IsCompacted, topic.AllowsDeletion), Limit("retention.ms"), Limit("retention.bytes"));

        long Limit(string key) => topic.AllowsDeletion && topic.Number(key) is >= 0 and { } limit ? limit : long.MaxValue;
    }

    public bool KeepsLessThan(Retention other) => Ms < other.Ms || Bytes < other.Bytes || (Policy.Compacts && !other.Policy.Compacts);

    public override string ToString() => (Policy.Compacts ? "compacted, " : "")
        + (Ms == long.MaxValue ? "no time limit" : $"retention.ms={Ms}")
        + (Bytes == long.MaxValue ? "" : $", retention.bytes={Bytes}");
}
