namespace Barnabas.Coordination.Assignors;

/// <summary>Whether all members of a group subscribe to the same topics.</summary>
internal enum SubscriptionType
{
    Homogeneous,
    Heterogeneous,
}
