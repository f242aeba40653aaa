namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>What a member does with a task.</summary>
internal enum TaskRole
{
    /// <summary>Processes its records.</summary>
    Active,

    /// <summary>Keeps a copy of its state.</summary>
    Standby,

    /// <summary>Builds a copy of its state in order to take it over. The protocol has this role, but no assignor uses it yet.</summary>
    Warmup,
}
