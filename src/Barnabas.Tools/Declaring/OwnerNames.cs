using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>
/// Names the owners of files. A file that is given by itself is <c>checkout</c>, and one that is found in a folder is
/// <c>teams/checkout</c>. Immutable.
/// </summary>
/// <param name="given">The value of <c>--owner</c>, which names the only file or folder; null if there is none.</param>
/// <param name="recorded">The owners that the cluster knows.</param>
internal sealed class OwnerNames(string? given, IReadOnlyCollection<string> recorded)
{
    public const char Separator = '/';

    private readonly HashSet<string> _files = [.. recorded];
    private readonly HashSet<string> _folders = [.. recorded.SelectMany(FoldersAbove)];

    public static bool IsValid(string owner) => !owner.Split(Separator).Any(string.IsNullOrWhiteSpace);

    /// <summary>For <c>a/b/c</c>, returns <c>a</c> and <c>a/b</c>.</summary>
    public static IEnumerable<string> FoldersAbove(string owner) => SeparatorsIn(owner).Select(index => owner[..index]);

    /// <summary>For <c>a/b/c</c>, returns <c>b/c</c> and <c>c</c>: the file's names if it was applied without those folders.</summary>
    public static IEnumerable<string> ShorterNames(string owner) => SeparatorsIn(owner).Select(index => owner[(index + 1)..]);

    /// <summary>For <c>a/b/c</c>, returns <c>c</c>.</summary>
    public static string LastPart(string owner) => owner[(owner.LastIndexOf(Separator) + 1)..];

    /// <exception cref="ToolException">Nothing names the owner of a stream, or two names contradict each other.</exception>
    public static void Check(DeclaredFile file, string? given)
    {
        if (file.Source.IsUnnamed && (given ?? file.Owner) is null)
        {
            throw new ToolException($"{file.Source.Path} needs an owner, under which the cluster records what it declares. "
                + "Add --owner NAME, or a line 'owner: NAME'.");
        }

        if (file is { Source.Folder: null, Owner: { } named } && given is not null && LastPart(given) != named)
        {
            throw new ToolException($"{file.Source.Path} has the owner {named}, but --owner is {given}. Remove one of the two.");
        }
    }

    public string OfFolder(string folder)
    {
        string path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        return given ?? AsRecorded(Path.GetFileName(path), path, _folders);
    }

    public string Of(DeclaredFile file)
    {
        ClusterSource source = file.Source;
        string name = file.Owner ?? Path.GetFileNameWithoutExtension(source.Path);
        if (source.Folder is not null)
        {
            string[] subfolders = Path.GetRelativePath(source.Folder, source.Path).Split(Path.DirectorySeparatorChar)[..^1];
            return string.Join(Separator, [OfFolder(source.Folder), .. subfolders, name]);
        }

        return given ?? (source.IsUnnamed ? name : AsRecorded(name, Path.GetFullPath(source.Path), _files));
    }

    private static IEnumerable<int> SeparatorsIn(string owner) => Enumerable.Range(0, owner.Length).Where(index => owner[index] == Separator);

    /// <summary>A file or a subfolder keeps the name that it has got from a run for a folder above it.</summary>
    private static string AsRecorded(string name, string fullPath, HashSet<string> known)
    {
        string longer = name;
        for (string? above = Path.GetDirectoryName(fullPath); above is not null; above = Path.GetDirectoryName(above))
        {
            longer = $"{Path.GetFileName(above)}{Separator}{longer}";
            if (known.Contains(longer))
            {
                return longer;
            }
        }

        return name;
    }
}
