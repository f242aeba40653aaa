namespace Barnabas.Broker.Membership;

/// <summary>The stages of a broker's joining and leaving the cluster.</summary>
internal enum MembershipState
{
    /// <summary>The broker wants to register, for the first time or because the cluster has forgotten it.</summary>
    Unregistered,

    /// <summary>The cluster knows the broker, which does not lead any partitions.</summary>
    Fenced,

    /// <summary>The broker may lead partitions.</summary>
    Active,

    /// <summary>The broker hands over the partitions that it leads.</summary>
    Leaving,

    /// <summary>The broker may stop.</summary>
    Left,
}
