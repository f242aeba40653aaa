namespace Barnabas.Coordination.Groups.Streams;

/// <summary>A condition that a successful heartbeat reports to the member, with the codes of the protocol.</summary>
internal enum StreamsStatus : sbyte
{
    StaleTopology = 0,
    MissingSourceTopics = 1,
    IncorrectlyPartitionedTopics = 2,
    MissingInternalTopics = 3,
    ShutdownApplication = 4,
    AssignmentDelayed = 5,

    /// <summary>Clients of version 0 fail on this code.</summary>
    MissingClientTags = 6,
}
