namespace Barnabas.Storage.Directories;

/// <summary>Where a server keeps its data if its settings name no directory. Immutable.</summary>
/// <param name="User">The user's directory for the data of programs; empty if the user has no home directory.</param>
/// <param name="Temporary">The directory in which Apache's software and earlier releases keep their data by default.</param>
internal sealed record DefaultDirectories(string User, string Temporary)
{
    /// <summary>Independent of the working directory: <c>~/.local/share</c> on Linux.</summary>
    public static DefaultDirectories OfThisUser => new(
        Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify), "/tmp");

    /// <summary>Returns a directory of the user, or null if the user has no home directory.</summary>
    public string? InUser(string name) => User.Length > 0 ? Path.Combine(User, name) : null;

    /// <summary>Returns a temporary directory if it has data, and otherwise null.</summary>
    public string? UsedInTemporary(string name) => IfUsed($"{Temporary}/{name}");

    /// <summary>Returns a directory of the user if it has data, and otherwise null.</summary>
    public string? UsedInUser(string name) => IfUsed(InUser(name));

    /// <summary>Hidden files, such as a lock, are no data. Neither is the content of another user's private directory.</summary>
    private static string? IfUsed(string? directory) =>
        Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory, "*", new EnumerationOptions()).Any() ? directory : null;
}
