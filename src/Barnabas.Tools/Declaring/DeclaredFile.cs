namespace Barnabas.Tools.Declaring;

/// <summary>One file that has been read.</summary>
/// <param name="Source">Where the file comes from.</param>
/// <param name="Owner">The value of its line <c>owner</c>; null if it has none.</param>
/// <param name="Claims">The hashes of what it declares.</param>
internal sealed record DeclaredFile(ClusterSource Source, string? Owner, HashSet<ulong> Claims);
