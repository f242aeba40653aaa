using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Tests.Processes;

/// <summary>A network of Linux that only those see who are in it. It ends with this object, or with the test's process.</summary>
public sealed class NetworkNamespace : IDisposable
{
    private const int NetworkOnly = 0x40000000; // CLONE_NEWNET

    /// <summary>Ends when its input does.</summary>
    private readonly Process _holder;

    private NetworkNamespace(Process holder)
    {
        _holder = holder;
        Id = holder.Id;
    }

    /// <summary>By which the ip tool knows the namespace.</summary>
    public int Id { get; }

    /// <summary>Skips the test on a machine that does not allow it.</summary>
    public static async Task<NetworkNamespace> CreateAsync()
    {
        Assert.SkipUnless(Tool.OnPath("unshare") && Tool.OnPath("nsenter") && (Tool.OnPath("ip") || File.Exists("/usr/sbin/ip")), "There are no unshare, nsenter and ip (Debian: util-linux, iproute2).");
        Process holder = Process.Start(Tool.Describe("unshare", ["--net", "sh", "-c", "echo ready; exec cat"], null))!;
        if (await holder.StandardOutput.ReadLineAsync() != "ready")
        {
            Assert.Skip($"This machine allows no network namespaces: {await holder.StandardError.ReadToEndAsync()}");
        }

        return new(holder);
    }

    /// <summary>The command that runs another one here, in the same process.</summary>
    public string[] Enter(params IEnumerable<string> command) => ["nsenter", "--net", "--target", $"{Id}", .. command];

    public async Task RunAsync(string command)
    {
        string[] words = Enter("sh", "-e", "-c", command);
        (await Tool.RunAsync(words[0], words[1..])).Succeeded();
    }

    /// <summary>A socket stays in the network in which it was made, so a thread goes there for this moment.</summary>
    /// <exception cref="IOException">The namespace has ended.</exception>
    public TcpClient NewClient()
    {
        // Opened on this thread, because an exception on the other one would end the process.
        using SafeFileHandle network = File.OpenHandle($"/proc/{Id}/ns/net");
        TcpClient? client = null;
        int error = 0;
        Thread visitor = new(() =>
        {
            if (SetNamespace(network, NetworkOnly) == 0)
            {
                client = new TcpClient(AddressFamily.InterNetwork);
            }
            else
            {
                error = Marshal.GetLastPInvokeError();
            }
        });
        visitor.Start();
        visitor.Join();
        return client ?? throw new InvalidOperationException($"setns failed with error {error}.");
    }

    public void Dispose()
    {
        _holder.Kill();
        _holder.Dispose();
    }

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static extern int SetNamespace(SafeFileHandle network, int kind);
}
