namespace Barnabas.Tests.Processes;

/// <summary>What is made once with Java and kept in <see cref="JavaProgram.Directory"/>. Test projects run side by side, so a lock file decides which one makes it.</summary>
internal static class JavaCache
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(10);

    /// <summary>The path of the file or directory with this name.</summary>
    /// <param name="name">In the cache.</param>
    /// <param name="make">Writes it to the path that it gets, if nobody has yet.</param>
    public static async Task<string> GetAsync(string name, Func<string, Task> make)
    {
        string path = Path.Combine(Directory.CreateDirectory(JavaProgram.Directory).FullName, name);
        FileStream? held = null;
        await Poll.UntilAsync($"another test has made {path}", Bound, () => Path.Exists(path) || (held = TryLock($"{path}.lock")) is not null);
        await using (held)
        {
            if (!Path.Exists(path))
            {
                string made = $"{path}.{Environment.ProcessId}";
                await make(made);
                Directory.Move(made, path);
            }
        }

        return path;
    }

    private static FileStream? TryLock(string path)
    {
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException) when (File.Exists(path))
        {
            return null;
        }
    }
}
