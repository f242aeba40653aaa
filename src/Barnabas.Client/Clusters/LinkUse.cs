namespace Barnabas.Client.Clusters;

/// <summary>What a connection to a broker is for. A broker responds in the order of the requests, so requests that it may hold need their own.</summary>
internal enum LinkUse
{
    /// <summary>Records, metadata and everything else.</summary>
    Ordinary,

    /// <summary>A group's requests.</summary>
    Coordination,

    /// <summary>Requests that the application waits for while the broker holds a fetch on the ordinary connection.</summary>
    Overtaking,
}
