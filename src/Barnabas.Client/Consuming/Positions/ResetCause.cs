namespace Barnabas.Client.Consuming.Positions;

/// <summary>Why a partition needs a position that neither the application nor a commit has given it.</summary>
internal enum ResetCause
{
    /// <summary>The group has not committed an offset.</summary>
    NoOffset,

    /// <summary>The log does not contain the position.</summary>
    OutOfRange,

    /// <summary>The position belongs to a deleted topic of the same name.</summary>
    TopicRecreated,
}
