using Barnabas.Client.Administration;
using Barnabas.Schemas.Rest;

namespace Barnabas.WebConsole;

/// <summary>A cluster that a <see cref="StandaloneConsole"/> shows.</summary>
/// <param name="Name">Names it in the menu and in the path. Null for the only one.</param>
/// <param name="Client">The cluster's address and the user's credentials.</param>
/// <param name="Registry">Its schema registry, if any.</param>
internal sealed record ShownCluster(string? Name, AdminOptions Client, RegistryCall? Registry = null)
{
    public bool IsReadOnly { get; init; }

    /// <summary>Why it did not respond at the start, which then does not wait for it. Null if it did.</summary>
    public string? Error { get; init; }
}
