namespace Barnabas.ZooKeeper.Serving;

/// <summary>A znode for a <see cref="ReadOnlyEndpoint"/> to serve.</summary>
/// <param name="Path">Missing parents are created, without data.</param>
/// <param name="Data">Not copied.</param>
/// <param name="Version">The version of the data; null counts the changes that the endpoint has seen.</param>
internal readonly record struct PublishedZnode(string Path, byte[]? Data, int? Version = null);
