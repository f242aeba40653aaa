namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>The states of a consumer group (KIP-848), named as in <c>ListGroups</c>.</summary>
internal enum ConsumerGroupState
{
    Empty,
    Assigning,
    Reconciling,
    Stable,
    Dead,
}
