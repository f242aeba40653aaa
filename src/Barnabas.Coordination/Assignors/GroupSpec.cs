namespace Barnabas.Coordination.Assignors;

/// <summary>The members to divide partitions among, and their subscriptions. Immutable.</summary>
internal sealed record GroupSpec(IReadOnlyCollection<MemberSpec> Members, SubscriptionType SubscriptionType);
