using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.CommandLine;

/// <summary>The user's saved clusters: a file of client properties for each, and one that names the current one. Stateless.</summary>
internal sealed class ProfileStore(Func<string, string?> variables)
{
    public const string ReadOnlyKey = "barnabas.read.only";

    private const string Extension = ".properties";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public string[] Names => Access(() => HasHome && Directory.Exists(Folder)
        ? Directory.GetFiles(Folder, $"*{Extension}").Select(static path => Path.GetFileNameWithoutExtension(path)).Order(StringComparer.Ordinal).ToArray()
        : []);

    public string? Current => Access(() => HasHome && File.Exists(CurrentFile) ? TextFile.Read(CurrentFile).Trim() : null);

    private string? Home => variables("XDG_CONFIG_HOME")
        ?? (OperatingSystem.IsWindows() ? variables("APPDATA") : null)
        ?? (variables("HOME") is { } home ? Path.Combine(home, ".config") : null);

    private bool HasHome => Home is not null;

    private string Folder => Path.Combine(
        Home ?? throw new ToolException("There is no home directory for profiles: set XDG_CONFIG_HOME."), "barnabas", "profiles");

    private string CurrentFile => Path.Combine(Folder, "current");

    /// <summary>Removes the mark, which is no client property. A misspelt value protects the cluster too.</summary>
    public static bool TakeReadOnly(Dictionary<string, string> properties) =>
        properties.Remove(ReadOnlyKey, out string? mark) && !mark.Trim().Equals("false", StringComparison.OrdinalIgnoreCase);

    public Dictionary<string, string> Load(string name) => ClientSettings.Load($"Profile {name}", ExistingFile(name), isLiteral: true);

    /// <summary>Returns the path of the new file.</summary>
    public string Add(string name, Dictionary<string, string> properties)
    {
        if (name is "" || !name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_'))
        {
            throw new UsageException($"A profile cannot be called '{name}': use letters, digits, - and _.");
        }

        if (Names.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            throw new ToolException($"The profile {name} exists: remove it first with 'barnabas profile remove {name}'.");
        }

        return Write(Path.Combine(Folder, name + Extension), PropertiesText.Format(properties));
    }

    public void Use(string name) => Write(CurrentFile, $"{Path.GetFileNameWithoutExtension(ExistingFile(name))}\n");

    public void Unset() => Access(() =>
    {
        string? name = Current;
        if (name is not null)
        {
            File.Delete(CurrentFile);
        }

        return name;
    });

    public void Remove(string name) => Access(() =>
    {
        if (Current == name)
        {
            File.Delete(CurrentFile);
        }

        File.Delete(ExistingFile(name));
        return name;
    });

    private static T Access<T>(Func<T> access)
    {
        try
        {
            return access();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"The profiles cannot be used: {e.Message}", e);
        }
    }

    private string ExistingFile(string name) => Names.Contains(name)
        ? Path.Combine(Folder, name + Extension)
        : throw new ToolException($"There is no profile '{name}': {Suggestion.For(name, Names, "see 'barnabas profile list'")}");

    private string Write(string path, string text) => Access(() =>
    {
        // On Windows the user's directory is private already.
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        Directory.CreateDirectory(Folder);
        string draft = $"{path}.new";
        File.Delete(draft);
        using (var writer = new StreamWriter(draft, options))
        {
            writer.Write(text);
        }

        File.Move(draft, path, overwrite: true);
        return path;
    });
}
