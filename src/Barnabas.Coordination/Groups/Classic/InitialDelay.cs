namespace Barnabas.Coordination.Groups.Classic;

/// <summary>
/// The wait for a group's first members (<c>group.initial.rebalance.delay.ms</c>). Each new member extends it until <see cref="RemainingMs"/>, the rebalance
/// timeout minus the time already waited, is used up. Immutable.
/// </summary>
internal sealed record InitialDelay(int DelayMs, int RemainingMs, bool HasNewMember = false);
