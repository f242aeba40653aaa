using System.Text.RegularExpressions;
using Mono.Cecil;

namespace Barnabas.Architecture.Tests;

/// <summary>Checks the compiled assemblies against the order of their folders in docs/architecture.md.</summary>
public sealed partial class FolderOrderTests
{
    private const string Page = "docs/architecture.md";

    /// <summary>How the page names the files that are in no folder.</summary>
    private const string Root = ".";

    public static TheoryData<string> Assemblies() => ["Broker", "Client", "Storage"];

    [Theory]
    [MemberData(nameof(Assemblies))]
    public void The_order_lists_each_folder_once(string name) =>
        Assert.Equal(FilesOf(name).Select(file => file.Folder).Distinct().Order(StringComparer.Ordinal), OrderOf(name).Order(StringComparer.Ordinal));

    /// <summary>A logger is named after its type, so the name leads to the file. Public types keep the namespace that users know.</summary>
    [Theory]
    [InlineData("Broker")]
    [InlineData("Storage")]
    public void A_file_without_a_public_type_has_the_namespace_of_its_folder(string name) => Assert.Empty(
        from file in FilesOf(name)
        let source = Repository.Read(file.Path)
        let folders = file.Path.Split('/')[2..^1].Skip(name == "Broker" && file.Folder.Contains('/') ? 1 : 0)
        where !source.Contains("\npublic ", StringComparison.Ordinal)
        where Namespace().Match(source).Groups[1].Value != string.Join('.', folders.Prepend($"Barnabas.{name}"))
        select file.Path);

    /// <summary>So the parents have an order too.</summary>
    [Fact]
    public void The_folders_of_a_parent_are_listed_together()
    {
        string[] parents = [.. OrderOf("Broker").Select(static folder => folder.Split('/')[0])];
        Assert.Equal(parents.GroupBy(static parent => parent).SelectMany(static group => group), parents);
    }

    [Theory]
    [MemberData(nameof(Assemblies))]
    public void A_folder_uses_only_those_before_it(string name)
    {
        string[] violations = Violations(name, OrderOf(name));
        Assert.True(violations.Length == 0, $"Move these types, or change the order of {name}'s folders in {Page}:\n{string.Join('\n', violations)}");
    }

    [Fact]
    public void A_wrong_order_is_reported_with_both_types() => Assert.Contains(
        "Barnabas.Storage.PartitionLog in '.' uses Barnabas.Storage.Logs.LogWriter in 'Logs'", Violations("Storage", [.. OrderOf("Storage").Except(["Logs"]), "Logs"]));

    private static string[] Violations(string name, List<string> order)
    {
        Dictionary<string, string> folders = FoldersOfTypes(name);
        using ModuleDefinition module = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, $"Barnabas.{name}.dll"));
        Dictionary<TypeDefinition, string> places = module.Types.Where(IsHandWritten).ToDictionary(static type => type, Locate);
        return
        [
            .. from user in places
               from used in TypeUses.Of(user.Key)
               where places.ContainsKey(used) && order.IndexOf(places[used]) > order.IndexOf(user.Value)
               select $"{user.Key.FullName} in '{user.Value}' uses {used.FullName} in '{places[used]}'",
        ];

        string Locate(TypeDefinition type)
        {
            Assert.True(folders.TryGetValue(type.FullName.Split('`')[0], out string? folder), $"No file in src/Barnabas.{name} declares {type.FullName}.");
            Assert.True(order.Contains(folder), $"The folder '{folder}' of {name} is not in {Page}.");
            return folder;
        }
    }

    /// <summary>The top-level types of the compiler and of source generators have other namespaces, or names that C# does not allow.</summary>
    private static bool IsHandWritten(TypeDefinition type) => type.Namespace.StartsWith("Barnabas.", StringComparison.Ordinal) && !type.Name.Contains('<');

    /// <summary>Reads the sources, because a public type keeps its namespace when its file moves.</summary>
    private static Dictionary<string, string> FoldersOfTypes(string name) => FilesOf(name).SelectMany(static file =>
    {
        string source = Repository.Read(file.Path);
        string space = Namespace().Match(source).Groups[1].Value;
        return Declaration().Matches(source).Select(type => ($"{space}.{type.Groups["name"].Value}", file.Folder));
    }).GroupBy(static type => type.Item1, static type => type.Item2)
        .ToDictionary(static type => type.Key, static folders => folders.Distinct().Single());

    private static IEnumerable<(string Path, string Folder)> FilesOf(string name)
    {
        HashSet<string> parents = [.. OrderOf(name).Where(static row => row.Contains('/')).Select(static row => row.Split('/')[0])];
        return Sources.HandWrittenFiles($"src/Barnabas.{name}").Select(path => (path, FolderOf(path, parents)));
    }

    private static string FolderOf(string path, HashSet<string> parents) => path.Split('/') switch
    {
        [_, _, string parent, string folder, _, ..] when parents.Contains(parent) => $"{parent}/{folder}",
        [_, _, string folder, _, ..] => folder,
        _ => Root,
    };

    private static List<string> OrderOf(string name)
    {
        string section = Repository.Read(Page).ReplaceLineEndings("\n").Split("\n#").Single(part => part.StartsWith($"## The folders of {name}\n", StringComparison.Ordinal));
        return [.. Row().Matches(section).Select(static row => row.Groups[1].Value)];
    }

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^(public|internal) ([a-z]+ )*((class|struct|interface|enum|record) (?<name>[A-Z]\w*)|delegate [^(]* (?<name>\w+)(<[^(]*>)?\()", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"^\| `([\w./]+)` \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
