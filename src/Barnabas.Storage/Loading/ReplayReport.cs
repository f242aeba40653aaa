namespace Barnabas.Storage.Loading;

/// <summary>What the replay of one log directory's journal has done.</summary>
/// <param name="Directory">Path of the log directory.</param>
/// <param name="Bytes">How many bytes were written to segments.</param>
/// <param name="Segments">How many segments got those bytes.</param>
/// <param name="KeptFiles">The paths of the files that were kept, because they are damaged or have entries without a segment.</param>
internal sealed record ReplayReport(string Directory, long Bytes, int Segments, IReadOnlyList<string> KeptFiles)
{
    /// <summary>The ids of the notes whose segments have got entries, and are durable now.</summary>
    public IReadOnlySet<Guid> Notes { get; init; } = new HashSet<Guid>();
}
