namespace Barnabas.Client.Consuming.Fetching;

/// <summary>What the caller has to do after a fetch response.</summary>
[Flags]
internal enum FetchOutcome
{
    None = 0,

    /// <summary>Refresh the metadata, which is out of date.</summary>
    RefreshMetadata = 1,

    /// <summary>Wake the poll, which has records or an error to return.</summary>
    WakePoll = 2,
}
