namespace Barnabas.Client.Sharing.Sessions;

/// <summary>How many records one fetch may acquire, and how long the broker may wait for them.</summary>
internal readonly record struct FetchGrant(int Records, int WaitMs);
