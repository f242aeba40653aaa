using Barnabas.Coordination.ShareState;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>The result for one partition in a response.</summary>
internal readonly record struct PartitionResult(Guid TopicId, int Partition, ShareStateResult Result);
