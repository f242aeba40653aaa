namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>What a client knows about the records that an operation has sent.</summary>
internal enum Outcome
{
    Committed,

    /// <summary>The client never asked to commit them.</summary>
    Aborted,

    /// <summary>The commit failed or took too long, so either may be true.</summary>
    Unknown,
}
