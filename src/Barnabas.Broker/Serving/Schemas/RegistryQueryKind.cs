namespace Barnabas.Broker.Schemas;

/// <summary>The numbers are sent between brokers.</summary>
internal enum RegistryQueryKind : sbyte
{
    /// <summary>To any broker: whether it knows <c>_schemas</c>, and the leader epoch of its replica.</summary>
    Probe = 0,

    /// <summary>To the leader: the committed batches from an offset on.</summary>
    Read = 1,

    /// <summary>To the leader: a call that changes the registry.</summary>
    Write = 2,

    /// <summary>To a group coordinator: the number of members in the group through which other registries elect their writer.</summary>
    Members = 3,
}
