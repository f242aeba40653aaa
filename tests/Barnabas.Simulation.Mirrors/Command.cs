using System.Text;
using Barnabas.Tools.Mirroring;
using Barnabas.Tools.Running;

namespace Barnabas.Simulation.Mirrors;

/// <summary>One process of the real <c>barnabas mirror</c>. After a kill none of its waits end, but its requests still arrive.</summary>
internal sealed class Command : MirrorClock
{
    private readonly World _world;
    private readonly string _name;
    private readonly double _killChance;

    /// <param name="rules">Judges what the command does.</param>
    /// <param name="arguments">The verb and its flags, apart from the clusters.</param>
    /// <param name="killChance">The chance of a kill at each call.</param>
    public Command(Rules rules, string arguments, double killChance)
        : base(rules.World)
    {
        _world = rules.World;
        _name = $"{arguments.Split(' ')[0]}#{_world.Calls}";
        _killChance = killChance;
        _world.Trace($"{_name} starts: {arguments}, to {rules.Destination.Name}");
        var environment = new MirrorEnvironment(rules.Sync)
        {
            Timing = new MirrorTiming { MaxDifferingKeys = _world.MaxDifferingKeys },
            Clock = this,
            Source = new ModelClient(rules, this, rules.Source),
            Destination = new ModelClient(rules, this, rules.Destination),
        };

        // The directory comes last, and may contain spaces.
        string[] parts = arguments.Split(" --save ");
        string[] words = [.. parts[0].Split(' '), .. parts.Skip(1).SelectMany(static directory => (string[])["--save", directory])];
        _ = RunAsync(new MirrorTool(environment), words.Contains("--topics") ? words : [.. words, "--topics", ".*"]);
    }

    public bool IsRunning { get; private set; } = true;

    /// <summary>Null while it runs, and after a kill.</summary>
    public int? ExitCode { get; private set; }

    public void Kill()
    {
        if (IsRunning)
        {
            IsRunning = false;
            _world.Trace($"{_name} is killed");
        }
    }

    public void MaybeKill()
    {
        if (_world.Chance(_killChance))
        {
            Kill();
        }
    }

    public override Task DelayAsync(long ms, CancellationToken cancellation)
    {
        var passed = new TaskCompletionSource();
        _world.After(ms, () => _ = IsRunning && (cancellation.IsCancellationRequested ? passed.TrySetCanceled(cancellation) : passed.TrySetResult()));
        return passed.Task;
    }

    private async Task RunAsync(MirrorTool tool, string[] arguments)
    {
        using var output = new MemoryStream();
        using var error = new TraceWriter(line => _world.Trace($"{_name}: {line}"));
        try
        {
            ExitCode = await ToolRunner.RunAsync(tool, arguments, new ToolContext(Stream.Null, output, error) { Time = _world }, CancellationToken.None);
            _world.Trace($"{_name} exits with {ExitCode}: {Encoding.UTF8.GetString(output.ToArray()).TrimEnd()}");
        }
        catch (Exception crash)
        {
            _world.Require(false, $"{_name} has crashed: {crash.ToString().ReplaceLineEndings(" ")}");
        }

        IsRunning = false;
    }

    private sealed class TraceWriter(Action<string> trace) : TextWriter
    {
        private readonly StringBuilder _line = new();

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value)
        {
            if (value != '\n')
            {
                _line.Append(value);
                return;
            }

            trace(_line.ToString());
            _line.Clear();
        }

        /// <summary>The inherited method would continue on the thread pool.</summary>
        public override Task FlushAsync() => Task.CompletedTask;
    }
}
