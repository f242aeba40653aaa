using System.Runtime.InteropServices;

namespace Barnabas.Tests.Processes;

/// <summary>kill(2), because .NET sends SIGKILL only. A process that is gone already is no error.</summary>
public static class Signal
{
    private const int HangUp = 1;
    private const int Interrupt = 2;
    private const int Terminate = 15;
    private const int Continue = 18;
    private const int Stop = 19;

    /// <summary>What Ctrl-C sends.</summary>
    public static void SendInterrupt(int pid) => _ = Kill(pid, Interrupt);

    /// <summary>What a closed terminal sends.</summary>
    public static void SendHangUp(int pid) => _ = Kill(pid, HangUp);

    /// <summary>Asks the process to end.</summary>
    public static void SendTerminate(int pid) => _ = Kill(pid, Terminate);

    /// <summary>Freezes the process: its connections stay open, and nothing answers on them.</summary>
    /// <remarks>Waits for the effect, because the other threads run on until the one that got the signal is scheduled.</remarks>
    public static void SendStop(int pid)
    {
        if (Kill(pid, Stop) == 0 && !SpinWait.SpinUntil(() => !HasActiveThread(pid), TimeSpan.FromMinutes(1)))
        {
            throw new TimeoutException($"Process {pid} still runs a minute after SIGSTOP.");
        }
    }

    public static void SendContinue(int pid) => _ = Kill(pid, Continue);

    private static bool HasActiveThread(int pid)
    {
        string threads = $"/proc/{pid}/task";
        try
        {
            // The state follows the thread's name, which is in parentheses.
            return Directory.EnumerateDirectories(threads)
                .Select(static thread => File.ReadAllText(Path.Combine(thread, "stat")))
                .Any(static stat => stat[stat.LastIndexOf(')') + 2] is 'R' or 'S');
        }
        catch (IOException)
        {
            // A thread has just ended, so look again unless the whole process is gone.
            return Directory.Exists(threads);
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int pid, int signal);
}
