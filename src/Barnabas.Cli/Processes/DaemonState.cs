namespace Barnabas.Cli.Processes;

/// <summary>How far the start of a server in the background has come.</summary>
internal enum DaemonState
{
    Starting,
    Ready,
    Exited,
}
