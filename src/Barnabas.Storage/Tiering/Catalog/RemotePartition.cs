using Barnabas.Storage.Records;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>The partition that remote segments belong to. Its segments share one instance.</summary>
internal sealed record RemotePartition(string Topic, Guid TopicId, int Partition)
{
    public override string ToString() => new TopicPartition(Topic, Partition).ToString();
}
