using System.Text;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Loading;

/// <summary>
/// The text file beside a kept journal file that says where its entries belong, because the load removes the notes. A line has
/// the id of a note, a space, and the partition's directory or a dash for obsolete entries. Stateless.
/// </summary>
internal static class JournalPlaces
{
    private const string Obsolete = "-";

    /// <param name="journal">The path of a journal file, with any ending.</param>
    public static string PathOf(string journal) =>
        Path.Combine(Path.GetDirectoryName(journal)!, $"partitions-of-{Path.GetFileName(journal).Split('.')[0]}.txt");

    /// <param name="places">The directory of each id; null if its entries are obsolete.</param>
    public static byte[] Format(IEnumerable<(Guid Id, string? Directory)> places) =>
        Encoding.UTF8.GetBytes(string.Concat(places.Select(static place => $"{place.Id:N} {place.Directory ?? Obsolete}\n")));

    /// <summary>Returns the directory of each id, or null for an obsolete one. Empty if the file is missing.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static Dictionary<Guid, string?> Read(IDisk disk, string journal)
    {
        Dictionary<Guid, string?> places = [];
        foreach (string line in disk.FileExists(PathOf(journal)) ? disk.ReadText(PathOf(journal)).Split('\n') : [])
        {
            if (line.Split(' ', 2) is [var id, var directory] && Guid.TryParseExact(id, "N", out Guid parsed))
            {
                places[parsed] = directory == Obsolete ? null : directory;
            }
        }

        return places;
    }
}
