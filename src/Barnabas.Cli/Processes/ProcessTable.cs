namespace Barnabas.Cli.Processes;

/// <summary>Finds the servers that run on this machine.</summary>
internal abstract class ProcessTable
{
    public static ProcessTable OfThisMachine { get; } = OperatingSystem.IsLinux() ? new ProcFileSystem() : ServerRegistry.OfThisUser;

    /// <summary>The servers of this user.</summary>
    public abstract IEnumerable<ServerProcess> All();

    /// <summary>The server with this process id; null if there is no such process, or if it is not a server.</summary>
    public abstract ServerProcess? Find(int id);

    /// <summary>False once the server has exited and closed its files, even if another process has its id by now.</summary>
    public abstract bool IsRunning(ServerProcess server);
}
