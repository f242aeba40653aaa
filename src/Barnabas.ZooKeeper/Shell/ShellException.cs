namespace Barnabas.ZooKeeper.Shell;

/// <summary>A command has failed. The shell prints the message and continues.</summary>
internal sealed class ShellException(string message, int exitCode = 1) : Exception(message)
{
    public int ExitCode => exitCode;
}
