using System.ComponentModel;

namespace Barnabas.Coordination.Assignors;

/// <summary>The members to divide partitions among, and their subscriptions. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record GroupSpec(IReadOnlyCollection<MemberSpec> Members, SubscriptionType SubscriptionType);
