namespace Barnabas.WebConsole.Sessions;

/// <summary>What the app needs to know before it shows a page.</summary>
internal sealed class SessionStatus
{
    public string? User { get; set; }

    public bool NeedsLogin { get; set; }

    /// <summary>Why the last session has ended, if the user could not expect that.</summary>
    public string? Reason { get; set; }

    public bool TakesPasswords { get; set; }

    /// <summary>Whether users can sign in at an identity provider.</summary>
    public bool HasProvider { get; set; }

    /// <summary>Null if the console runs by itself.</summary>
    public int? Node { get; set; }

    /// <summary>The bootstrap servers of a console that runs by itself.</summary>
    public string? Cluster { get; set; }

    public bool HasRegistry { get; set; }

    /// <summary>Whether the brokers keep the events behind <c>why</c>. Those of Apache Kafka do not.</summary>
    public bool HasHistory { get; set; }

    public bool IsReadOnly { get; set; }

    /// <summary>The names of all clusters, if a console that runs by itself shows several.</summary>
    public string[] Clusters { get; set; } = [];

    /// <summary>Which of <see cref="Clusters"/> this is.</summary>
    public string? ClusterName { get; set; }
}
