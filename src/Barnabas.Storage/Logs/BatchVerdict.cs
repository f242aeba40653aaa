namespace Barnabas.Storage.Logs;

/// <summary>The result of a <see cref="BatchValidation"/>.</summary>
internal enum BatchVerdict
{
    Accepted,

    /// <summary>Accepted, but the offset deltas do not count up from 0, so the batch has to be rebuilt.</summary>
    Misnumbered,
    Refused,

    /// <summary>The check was given up, because it takes too long for this thread.</summary>
    TakesLong,
}
