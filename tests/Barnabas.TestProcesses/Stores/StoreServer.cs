using System.Diagnostics;
using System.Text;

namespace Barnabas.Tests.Processes;

/// <summary>
/// A server of an object store on 127.0.0.1, with one empty bucket and dummy credentials. The first call of
/// <see cref="StartAsync"/> starts it, so it can be a fixture. Disposing kills it.
/// </summary>
public abstract class StoreServer : IAsyncDisposable
{
    public const string Bucket = "tiered";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly StringBuilder _log = new();
    private readonly Lazy<Task> _start;
    private TemporaryDirectory? _directory;
    private Process? _process;

    protected StoreServer() => _start = new Lazy<Task>(RunAsync);

    public int Port { get; } = Ports.Next();

    /// <summary>The keys of Aiven's plug-in, without <c>rsm.config.</c>, that hold the credentials.</summary>
    public abstract IReadOnlyDictionary<string, string> Credentials { get; }

    /// <summary>Why the server cannot run here, or null.</summary>
    protected abstract string? Missing { get; }

    /// <summary>The value of <c>barnabas.remote.storage.url</c>. Another port is that of a relay.</summary>
    public abstract string Url(string prefix, string bucket = Bucket, int? port = null);

    /// <summary>The keys of a broker that tiers below a prefix.</summary>
    public (string Key, string Value)[] BrokerSettings(string prefix, int? port = null) =>
        [("barnabas.remote.storage.url", Url(prefix, port: port)), .. Credentials.Select(static pair => ($"rsm.config.{pair.Key}", pair.Value))];

    /// <summary>Skips the test if the server is not installed.</summary>
    public Task StartAsync()
    {
        Assert.SkipWhen(Missing is not null, $"{Missing} is not installed; ./test.sh --all --install installs it.");
        return _start.Value;
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_process is not null)
        {
            // SeaweedFS takes half a minute to stop on SIGTERM.
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        _directory?.Dispose();
    }

    protected abstract ProcessStartInfo Describe(string directory);

    /// <summary>Creates the bucket. Returns false, or fails to connect, while the server is starting.</summary>
    protected abstract Task<bool> TryPrepareAsync(HttpClient http);

    private async Task RunAsync()
    {
        // The SDK needs nothing from the metadata service of EC2. This makes sure, also in the brokers that a test starts.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _directory = new TemporaryDirectory();
        ProcessStartInfo start = Describe(_directory.Path);
        start.WorkingDirectory = _directory.Path;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Note;
        _process.ErrorDataReceived += Note;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Poll.UntilAsync($"{GetType().Name} has a bucket", StartTimeout, async () =>
        {
            lock (_log)
            {
                Assert.False(_process.HasExited, $"{GetType().Name} has exited:\n{_log}");
            }

            try
            {
                return await TryPrepareAsync(http);
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });
    }

    private void Note(object sender, DataReceivedEventArgs line)
    {
        lock (_log)
        {
            _log.AppendLine(line.Data);
        }
    }
}
