using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Clusters;

namespace Barnabas.Tools.Replicas;

/// <summary>The target replicas of partitions, preferred leader first, and the target log directories of the replicas that have one. Immutable.</summary>
internal sealed record ReassignmentPlan(
    IReadOnlyDictionary<TopicPartition, ImmutableArray<int>> Partitions, IReadOnlyDictionary<TopicPartitionReplica, string> Directories);
