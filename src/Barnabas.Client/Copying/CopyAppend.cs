using Barnabas.Protocol.Copying;

namespace Barnabas.Client.Copying;

/// <summary>One partition's part of a copy request.</summary>
/// <param name="Partition">In the destination.</param>
/// <param name="TopicId">In the destination.</param>
/// <param name="Setting">What the topic's <c>barnabas.mirror</c> has to be.</param>
/// <param name="Batches">Null asks where the log ends, and waits until that is committed.</param>
internal sealed record CopyAppend(TopicPartition Partition, Guid TopicId, MirrorSetting Setting, CopyBatches? Batches);
