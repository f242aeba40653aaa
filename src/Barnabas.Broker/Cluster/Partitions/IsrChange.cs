using System.Collections.Immutable;

namespace Barnabas.Broker.Partitions;

/// <summary>An ISR that a leader proposes to the controller. It carries the epochs that the leader knows, so that any change in between is detected.</summary>
/// <param name="LeaderEpoch">The epoch in which the proposer leads.</param>
/// <param name="PartitionEpoch">The latest partition epoch that the proposer knows.</param>
/// <param name="Isr">The members with their broker epochs; -1 if unknown.</param>
internal sealed record IsrChange(int LeaderEpoch, int PartitionEpoch, ImmutableArray<(int BrokerId, long BrokerEpoch)> Isr);
