using System.Globalization;

namespace Barnabas.Cli.Processes;

/// <summary>Linux's <c>/proc</c>, which shows every server however it was started. Stateless.</summary>
internal sealed class ProcFileSystem : ProcessTable
{
    /// <summary>Fields of <c>/proc/PID/stat</c>, counted from the one after the name.</summary>
    private const int State = 0, Threads = 17, StartTime = 19;

    public override IEnumerable<ServerProcess> All()
    {
        string? user = UserOf(Environment.ProcessId);
        return Directory.EnumerateDirectories("/proc")
            .Select(directory => int.TryParse(Path.GetFileName(directory), NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? Find(id) : null)
            .OfType<ServerProcess>()
            .Where(server => UserOf(server.Id) == user);
    }

    public override ServerProcess? Find(int id)
    {
        // Read first: if the id is reused meanwhile, IsRunning then rejects the result.
        if (StartOf(id) is not { } started || Read(id, "comm")?.TrimEnd() is not (("barnabas" or "dotnet") and var name))
        {
            return null;
        }

        string[] words = (Read(id, "cmdline") ?? "").TrimEnd('\0').Split('\0');
        int program = name == "barnabas" ? 0 : Array.FindIndex(words, static word => Path.GetFileName(word) == "barnabas.dll");
        return program < 0 ? null : ServerProcess.Parse(id, started, words[(program + 1)..], WorkingDirectoryOf(id));
    }

    public override bool IsRunning(ServerProcess server) => StartOf(server.Id) == server.Started;

    /// <summary>In clock ticks since boot; null if the process has exited.</summary>
    private static long? StartOf(int id)
    {
        if (Read(id, "stat") is not { Length: > 0 } stat)
        {
            return null;
        }

        // The name may contain spaces and parentheses. A zombie's files stay open until its last thread has exited.
        string[] fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return fields[State] is "Z" or "X" && fields[Threads] is "0" or "1" ? null : long.Parse(fields[StartTime], CultureInfo.InvariantCulture);
    }

    /// <summary>The effective user id.</summary>
    private static string? UserOf(int id) =>
        Read(id, "status")?.Split('\n').FirstOrDefault(static line => line.StartsWith("Uid:", StringComparison.Ordinal))?.Split('\t')[2];

    private static string WorkingDirectoryOf(int id)
    {
        string link = $"/proc/{id}/cwd";
        // The link of another user's process cannot be read. A path below the link itself then matches no file that a user names.
        return new FileInfo(link).LinkTarget ?? link;
    }

    private static string? Read(int id, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/{file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has exited, or is hidden from this user.
            return null;
        }
    }
}
