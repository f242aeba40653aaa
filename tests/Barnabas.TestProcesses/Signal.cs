using System.Runtime.InteropServices;

namespace Barnabas.Tests.Processes;

/// <summary>kill(2), because .NET sends SIGKILL only. A process that is gone already is no error.</summary>
public static class Signal
{
    private const int Interrupt = 2;
    private const int Terminate = 15;
    private const int Continue = 18;
    private const int Stop = 19;

    /// <summary>What Ctrl-C sends.</summary>
    public static void SendInterrupt(int pid) => _ = Kill(pid, Interrupt);

    /// <summary>Asks the process to end.</summary>
    public static void SendTerminate(int pid) => _ = Kill(pid, Terminate);

    /// <summary>Freezes the process: its connections stay open, and nothing answers on them.</summary>
    public static void SendStop(int pid) => _ = Kill(pid, Stop);

    public static void SendContinue(int pid) => _ = Kill(pid, Continue);

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int pid, int signal);
}
