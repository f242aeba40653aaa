using System.Collections.Immutable;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// An ISR that a leader proposes to the controller. It names the epochs that the leader knows, so that a change of its own or of somebody else in between is noticed.
/// </summary>
/// <param name="LeaderEpoch">The epoch in which the proposer leads.</param>
/// <param name="PartitionEpoch">The latest change that the proposer knows.</param>
/// <param name="Isr">The members with the epochs of their registrations; -1 if unknown.</param>
internal sealed record IsrChange(int LeaderEpoch, int PartitionEpoch, ImmutableArray<(int BrokerId, long BrokerEpoch)> Isr);
