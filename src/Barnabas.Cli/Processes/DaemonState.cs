namespace Barnabas.Cli.Processes;

/// <summary>The startup state of a background server.</summary>
internal enum DaemonState
{
    Starting,
    Ready,
    Exited,
}
