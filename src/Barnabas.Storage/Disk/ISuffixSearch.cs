namespace Barnabas.Storage.Disk;

/// <summary>A disk that finds directories without making a string of every other name, of which a log directory has thousands.</summary>
internal interface ISuffixSearch
{
    /// <summary>Returns the sorted names that end in the suffix. Where the file system ignores case, so does the search.</summary>
    string[] DirectoriesEndingIn(string directory, string suffix);

    /// <summary>Works on any disk.</summary>
    static string[] On(IDisk disk, string directory, string suffix) => disk is ISuffixSearch search
        ? search.DirectoriesEndingIn(directory, suffix)
        : Array.FindAll(disk.Directories(directory), name => name.EndsWith(suffix, StringComparison.Ordinal));
}
