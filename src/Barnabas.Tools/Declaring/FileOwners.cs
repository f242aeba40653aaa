using Barnabas.Operations.Declaring;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>A name under which a run records claims. Immutable.</summary>
/// <param name="Name">See <see cref="OwnerNames"/>.</param>
/// <param name="Path">Null if the file has been deleted from its folder.</param>
/// <param name="Declared">The claims of the file.</param>
/// <param name="Recorded">The claims that the cluster has stored for the file.</param>
internal sealed record FileOwner(string Name, string? Path, HashSet<ulong> Declared, HashSet<ulong> Recorded);

/// <summary>A folder that was given, with the owners of its present and its deleted files.</summary>
internal sealed record FolderOwner(string Name, string Path, List<FileOwner> Files);

/// <summary>Sorts the cluster's claims into those of a run's files and those of others. Immutable.</summary>
internal sealed class FileOwners
{
    private readonly Dictionary<string, FileOwner> _files = [];
    private readonly Dictionary<string, FolderOwner> _folders = [];

    /// <exception cref="ToolException">Two files or folders have the same owner.</exception>
    public FileOwners(List<DeclaredFile> files, string? givenName, Claims claims)
    {
        var names = new OwnerNames(givenName, claims.ByOwner.Keys);
        Dictionary<string, HashSet<ulong>> unmatched = new(claims.ByOwner);
        foreach (string folder in files.Select(static file => file.Source.Folder).OfType<string>().Distinct())
        {
            AddFolder(names.OfFolder(folder), folder);
        }

        foreach (DeclaredFile file in files)
        {
            string name = names.Of(file);
            unmatched.Remove(name, out HashSet<ulong>? recorded);
            Add(new FileOwner(name, file.Source.Path, file.Claims, [.. recorded ?? []]));
        }

        foreach (var (name, recorded) in unmatched.Where(owner => FolderOf(owner.Key) is not null).ToArray())
        {
            unmatched.Remove(name);
            Add(new FileOwner(name, Path: null, Declared: [], recorded));
        }

        foreach (FileOwner file in Files.Where(static file => file.Recorded.Count == 0))
        {
            TakeOverShorterName(file, unmatched);
        }

        var byLastPart = unmatched.Keys.ToLookup(OwnerNames.LastPart);
        Namesakes =
        [
            .. from file in Files
               where file.Recorded.Count == 0
               from name in byLastPart[OwnerNames.LastPart(file.Name)]
               where unmatched[name].Overlaps(file.Declared)
               select (file, name),
        ];
        OtherNames = [.. unmatched.Keys.Order(StringComparer.Ordinal)];
        foreach (string name in OtherNames)
        {
            foreach (ulong claim in unmatched[name])
            {
                Others[claim] = name;
            }
        }

        Declared = [.. Files.SelectMany(static file => file.Declared)];
        Recorded = [.. Files.SelectMany(static file => file.Recorded)];
    }

    public IReadOnlyCollection<FileOwner> Files => _files.Values;

    public IReadOnlyCollection<FolderOwner> Folders => _folders.Values;

    /// <summary>The earlier names of files that are now applied with their folder. The run deletes the records of these names.</summary>
    public List<string> FormerNames { get; } = [];

    /// <summary>The claims of all files of the run.</summary>
    public HashSet<ulong> Declared { get; }

    /// <summary>The claims that the cluster has stored for those files.</summary>
    public HashSet<ulong> Recorded { get; }

    /// <summary>The owners that the cluster knows, and that the run was not given.</summary>
    public string[] OtherNames { get; }

    /// <summary>
    /// Each new file that may be one of those owners under another path, because its name and a part of its declarations are the same.
    /// As a second owner, such a file could never take back what the first has declared.
    /// </summary>
    public (FileOwner File, string Other)[] Namesakes { get; }

    /// <summary>The claims of those owners, each with one owner's name.</summary>
    public Dictionary<ulong, string> Others { get; } = [];

    /// <summary>Whether the run's files have declared something before, and no other owner has.</summary>
    public bool Owns(ulong claim) => Recorded.Contains(claim) && !Others.ContainsKey(claim);

    /// <summary>Whether no file declares something, or has declared it.</summary>
    public bool IsUnclaimed(ulong claim) => !Declared.Contains(claim) && !Recorded.Contains(claim) && !Others.ContainsKey(claim);

    private FolderOwner? FolderOf(string owner) =>
        OwnerNames.FoldersAbove(owner).Select(folder => _folders.GetValueOrDefault(folder)).FirstOrDefault(static folder => folder is not null);

    private void AddFolder(string name, string path)
    {
        if (!_folders.TryAdd(name, new FolderOwner(name, path, [])))
        {
            throw new ToolException($"The folders {_folders[name].Path} and {path} have the same owner, {name}. "
                + "Apply the folder above them, or apply each by itself with --owner NAME.");
        }
    }

    private void Add(FileOwner file)
    {
        if (!_files.TryAdd(file.Name, file))
        {
            throw new ToolException($"{file.Path}: {_files[file.Name].Path} has the same owner, {file.Name}. "
                + "Give each file a line 'owner: NAME' with a name of its own.");
        }

        FolderOf(file.Name)?.Files.Add(file);
    }

    /// <summary>
    /// Gives a file in a folder the record that the file has got by itself. An equal name is not enough, because another team
    /// may have such a file too: the file must still declare most of that record.
    /// </summary>
    private void TakeOverShorterName(FileOwner file, Dictionary<string, HashSet<ulong>> unmatched)
    {
        foreach (string name in OwnerNames.ShorterNames(file.Name))
        {
            if (unmatched.TryGetValue(name, out HashSet<ulong>? recorded) && recorded.Count(file.Declared.Contains) > recorded.Count / 2)
            {
                unmatched.Remove(name);
                file.Recorded.UnionWith(recorded);
                FormerNames.Add(name);
                return;
            }
        }
    }
}
