using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Clusters;

namespace Barnabas.Tools.Verifying;

/// <summary>A partition whose replicas are compared, starting at an offset. Immutable.</summary>
internal sealed record VerifiedPartition(TopicPartition Id, Guid TopicId, ImmutableArray<BrokerNode> Replicas, long Offset);
