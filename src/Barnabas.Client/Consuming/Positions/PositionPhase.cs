namespace Barnabas.Client.Consuming.Positions;

/// <summary>The consumer's progress in finding its position in a partition.</summary>
internal enum PositionPhase
{
    /// <summary>No position: the committed offset has to be looked up.</summary>
    Unknown,

    /// <summary>No position to start from: an offset is looked up by timestamp, or for the beginning or the end.</summary>
    Resetting,

    /// <summary>There is a position, but the leader has changed since: the new leader is asked whether its log contains it.</summary>
    Validating,

    /// <summary>There is a position to fetch from.</summary>
    Fetching,
}
