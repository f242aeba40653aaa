namespace Barnabas.Coordination.Groups;

/// <summary>The directions in which a group that has members may change its protocol (<c>group.consumer.migration.policy</c>).</summary>
[Flags]
internal enum ConsumerMigrationPolicy
{
    Disabled = 0,
    Upgrade = 1,
    Downgrade = 2,
    Bidirectional = Upgrade | Downgrade,
}
