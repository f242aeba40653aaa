using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Barnabas.Tests;

/// <summary>
/// Fails, holds or delays the real fsync calls for some paths, until it is disposed. It applies to the work given to <see cref="RunAsync{T}"/>, and to the processes
/// that this work starts. A seccomp filter hands their calls to a thread of this class, which needs Linux 5.5.
/// </summary>
public sealed class SyncFault : IDisposable
{
    public const int IoError = 5;
    public const int NoSpace = 28;

    /// <summary>In place of an errno: the fault concerns reads.</summary>
    private const int EmptyRead = -1;

    private const ulong Receive = 0xC0502100;
    private const ulong Respond = 0xC0182101;

    private static readonly uint Preadv2 = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 286u : 327u;
    private static readonly ConcurrentDictionary<SyncFault, bool> Active = [];
    private static readonly BlockingCollection<Action> Work = [];

    /// <summary>One filter that is never removed, because any thread that the runtime starts meanwhile inherits it. Null if there can be none.</summary>
    private static readonly Lazy<int?> Listener = new(Install);

    private readonly Func<string, bool> _isMeant;
    private readonly int _error;
    private readonly Func<string, Task>? _delay;
    private readonly TaskCompletionSource _hit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new();

    private SyncFault(Func<string, bool> isMeant, int error, Func<string, Task>? delay = null)
    {
        _isMeant = isMeant;
        _error = error;
        _delay = delay;
        Active[this] = true;
    }

    /// <summary>
    /// False rules out <see cref="EmptyReads"/>, and spares each read of a busy process the detour through this one. Set it
    /// before the first call of <see cref="RunAsync{T}"/>.
    /// </summary>
    public static bool WatchesReads { get; set; } = true;

    /// <summary>Completes with the first call that fails or is held.</summary>
    public Task Hit => _hit.Task;

    public static SyncFault Fail(Func<string, bool> isMeant, int error = IoError) => new(isMeant, error);

    public static SyncFault Hold(Func<string, bool> isMeant) => new(isMeant, error: 0);

    /// <summary>Holds each call until the task for its path has ended. One thread asks for these tasks, in the order of the calls.</summary>
    public static SyncFault Delay(Func<string, bool> isMeant, Func<string, Task> delay) => new(isMeant, error: 0, delay);

    /// <summary>Leaves syncs alone, and makes the reads that must not wait return 0.</summary>
    public static SyncFault EmptyReads(Func<string, bool> isMeant) => new(isMeant, EmptyRead);

    /// <summary>Runs work on a new thread that has the filter. Skips the test if the system has none to offer.</summary>
    public static Task<T> RunAsync<T>(Func<T> work)
    {
        Assert.SkipWhen(Listener.Value is null, "This system has no seccomp filter with a listener.");
        var task = new Task<T>(work, TaskCreationOptions.RunContinuationsAsynchronously);
        Work.Add(() => StartThread(() => task.RunSynchronously(TaskScheduler.Default)));
        return task;
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(Action work) => RunAsync(() =>
    {
        work();
        return true;
    });

    public void Dispose()
    {
        Active.TryRemove(this, out _);
        _ended.TrySetResult();
    }

    private static void StartThread(Action work) => new Thread(() => work()) { IsBackground = true }.Start();

    private static int? Install()
    {
        if (!OperatingSystem.IsLinux() || RuntimeInformation.ProcessArchitecture is not (Architecture.X64 or Architecture.Arm64))
        {
            return null;
        }

        using var installed = new BlockingCollection<int>();
        StartThread(() =>
        {
            installed.Add(FilterThisThread());
            foreach (Action work in Work.GetConsumingEnumerable())
            {
                work();
            }
        });
        int listener = installed.Take();
        if (listener < 0)
        {
            return null;
        }

        StartThread(() => Listen(listener));
        return listener;
    }

    /// <summary>Returns the descriptor that receives the calls, or -1.</summary>
    private static int FilterThisThread()
    {
        const int NoNewPrivileges = 38;
        const int SetFilter = 1;
        const int NewListener = 8;
        const ushort LoadNumber = 0x20;
        const ushort JumpIfEqual = 0x15;
        const ushort Return = 0x06;
        const uint Allow = 0x7FFF0000;
        const uint Notify = 0x7FC00000;

        bool isArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;
        int seccomp = isArm ? 277 : 317;
        uint fsync = isArm ? 82u : 74u;
        uint fdatasync = fsync + 1;
        ulong[] code = GC.AllocateArray<ulong>(6, pinned: true);
        code[0] = Instruction(LoadNumber, 0, 0);
        code[1] = Instruction(JumpIfEqual, 3, fsync);
        code[2] = Instruction(JumpIfEqual, 2, fdatasync);
        code[3] = Instruction(JumpIfEqual, 1, WatchesReads ? Preadv2 : fsync);
        code[4] = Instruction(Return, 0, Allow);
        code[5] = Instruction(Return, 0, Notify);
        long[] program = [code.Length, Marshal.UnsafeAddrOfPinnedArrayElement(code, 0)];
        long listener = Prctl(NoNewPrivileges, 1, 0, 0, 0) == 0 ? Syscall(seccomp, SetFilter, NewListener, program) : -1;
        GC.KeepAlive(code);
        return (int)listener;

        static ulong Instruction(ushort operation, byte skippedIfTrue, uint operand) => operation | ((ulong)skippedIfTrue << 16) | ((ulong)operand << 32);
    }

    private static void Listen(int listener)
    {
        const long RunTheCall = 1L << 32;
        while (true)
        {
            // struct seccomp_notif: the id, the thread, the call, and from the fifth word on the arguments. The call fails if its thread was interrupted or killed.
            long[] call = new long[10];
            if (Ioctl(listener, Receive, call) != 0)
            {
                continue;
            }

            string path = PathOf(thread: (int)call[1], descriptor: (int)call[4]);
            bool isRead = (uint)call[2] == Preadv2;
            SyncFault? fault = Active.Keys.FirstOrDefault(candidate => candidate._error == EmptyRead == isRead && candidate._isMeant(path));
            fault?._hit.TrySetResult();
            long outcome = fault?._error switch
            {
                null or 0 => RunTheCall,
                EmptyRead => 0,
                int error => (uint)-error,
            };
            long[] response = [call[0], 0, outcome];
            Task released = fault is { _error: 0 } ? fault._delay?.Invoke(path) ?? fault._ended.Task : Task.CompletedTask;
            _ = released.ContinueWith(_ => Ioctl(listener, Respond, response), TaskContinuationOptions.ExecuteSynchronously);
        }
    }

    private static string PathOf(int thread, int descriptor)
    {
        try
        {
            return new FileInfo($"/proc/{thread}/fd/{descriptor}").LinkTarget ?? "";
        }
        catch (IOException)
        {
            // The process was killed during the call.
            return "";
        }
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Prctl(int option, long second, long third, long fourth, long fifth);

    [DllImport("libc", EntryPoint = "syscall")]
    private static extern long Syscall(long number, long operation, long flags, long[] program);

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Ioctl(int descriptor, ulong request, [In, Out] long[] argument);
}
