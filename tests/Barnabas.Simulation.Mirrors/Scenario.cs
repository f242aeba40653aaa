namespace Barnabas.Simulation.Mirrors;

/// <summary>One seed: two runs copy a busy cluster through faults, and then an operator moves over, or fails over and back.</summary>
internal sealed class Scenario(World world, string directory)
{
    private const int MaxAttempts = 30;
    private const int PollMs = 100;

    private readonly Command?[] _runs = new Command?[2];
    private readonly double _killChance = world.Pick([0, 0.001, 0.01]);
    private string _runFlags = "";

    /// <summary>The old cluster's topics that never reached the new one. A client may create their names there after the rejoin.</summary>
    private string[] _leftBehind = [];
    private Rules _rules = new(world, [], new ModelCluster("old"), new ModelCluster("new"));

    /// <summary>Returns the number of calls, which repeats exactly, and the rule that was broken, if any.</summary>
    public static (long Calls, string? Failure) Run(int seed, Mistake mistake, TextWriter trace)
    {
        var world = new World(seed, mistake, trace);
        DirectoryInfo directory = Directory.CreateTempSubdirectory("barnabas-mirrors");
        SynchronizationContext? context = SynchronizationContext.Current;
        try
        {
            // Without a context, every continuation runs on this thread at once.
            SynchronizationContext.SetSynchronizationContext(null);
            world.Run(new Scenario(world, directory.FullName).RunAsync());
            return (world.Calls, world.Failure);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
            directory.Delete(recursive: true);
        }
    }

    private async Task RunAsync()
    {
        var workload = new Workload(_rules);
        workload.CreateTopics();
        await WorkAsync(workload, seconds: world.Random.Next(60), hasRuns: false);
        await WorkAsync(workload, seconds: world.Random.Next(20, 90), hasRuns: true);
        if (world.Chance(0.3))
        {
            Array.ForEach(_runs, static run => run?.Kill());
            await WorkAsync(workload, seconds: world.Random.Next(200), hasRuns: false);
        }

        if (world.Chance(0.3))
        {
            await CheckAsync(workload);
            return;
        }

        if (world.Chance(0.6))
        {
            workload.CauseDisaster();
        }

        await WorkAsync(workload, seconds: world.Random.Next(120), hasRuns: true);
        if (world.Chance(0.3) && _rules.Source.Topics.Keys.All(_rules.Destination.Topics.ContainsKey))
        {
            workload = await FailOverAsync(workload);
        }

        workload.StopClients();
        await MoveAsync();
    }

    /// <summary>If a check passes, a consumer that moves over misses nothing that the check covered.</summary>
    private async Task CheckAsync(Workload workload)
    {
        workload.StopClients();
        Array.ForEach(_runs, static run => run?.Kill());
        await world.WaitAsync(2000);
        var drift = new Drift(_rules, workload);
        await drift.CauseAsync();
        _runFlags = drift.Flags;
        bool hasRuns = world.Chance(0.8);
        await IdleAsync(seconds: 70, hasRuns);
        Array.ForEach(_runs, static run => run?.Kill());
        await world.WaitAsync(2000);

        await RequireTrueAsync("status --max-age-seconds 60");
        await RequireTrueAsync("status --max-age-seconds 60 --topics orders", onlyTopic: "orders");
        await RequireTrueAsync("verify");
        bool isPlanned = await PassesAsync("finish");
        bool isFinished = await RequireTrueAsync("finish --execute");
        bool isSettled = hasRuns && _rules.Source.Logs.All(static one => one.Log.OpenProducers.Count == 0);
        world.Require(isPlanned == isFinished || !isSettled, "finish and its preview disagree");

        async Task<bool> RequireTrueAsync(string check, string? onlyTopic = null)
        {
            bool passes = await PassesAsync(check);
            string? miss = drift.FindMiss(onlyTopic, allowsShortRetention: check.StartsWith("status", StringComparison.Ordinal));
            world.Require(!passes || miss is null, $"{check} passes, although {miss}");
            return passes;
        }
    }

    private async Task<bool> PassesAsync(string arguments)
    {
        var command = new Command(_rules, arguments, killChance: 0);
        while (command.IsRunning)
        {
            await world.WaitAsync(PollMs);
        }

        return command.ExitCode == 0;
    }

    private async Task IdleAsync(int seconds, bool hasRuns)
    {
        world.Loss = 0;
        for (int waitedMs = 0; waitedMs < seconds * 1000; waitedMs += PollMs)
        {
            if (hasRuns)
            {
                KeepRunning(killChance: 0);
            }

            await world.WaitAsync(PollMs);
        }
    }

    /// <summary>Both clusters are written to for a while. Then the old one becomes the copy of the new one.</summary>
    private async Task<Workload> FailOverAsync(Workload old)
    {
        _rules.Source.IsDown = true;
        await RepeatAsync("failover --force --execute");
        Array.ForEach(_runs, static run => run?.Kill());
        await world.WaitAsync(5000);
        await RepeatAsync("failover --force --execute");
        _rules.Source.IsDown = false;
        await WorkAsync(old, seconds: world.Random.Next(3), hasRuns: false);
        old.StopClients();

        _rules = new Rules(world, _rules.Entries, source: _rules.Destination, destination: _rules.Source) { IsDisturbed = true };
        var workload = new Workload(_rules);
        await WorkAsync(workload, seconds: world.Random.Next(30), hasRuns: false);
        _leftBehind = [.. _rules.Destination.Topics.Keys.Except(_rules.Source.Topics.Keys)];
        await RepeatAsync($"rejoin --execute --accept history --save {directory}", alongside: workload);
        await WorkAsync(workload, seconds: world.Random.Next(30), hasRuns: true);
        return workload;
    }

    /// <summary>Does as the manual says: finish, and if a partition is held or a topic has records of its own, rejoin and finish again.</summary>
    private async Task MoveAsync()
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            string consent = _rules.IsDisturbed ? " --use-source-offsets --accept records" : "";
            if (await ExecuteAsync($"finish --execute{consent}", attempt, alongside: null) == 0)
            {
                _rules.RequireSame();
                return;
            }

            await IdleAsync(seconds: 10, hasRuns: true);
            if (_leftBehind.Any(_rules.Source.Topics.ContainsKey)
                || _rules.Destination.Progress.Values.Any(static progress => progress.Contains("|held|") || progress.Contains("|paused|")))
            {
                _rules.IsDisturbed = true;
                await RepeatAsync($"rejoin --execute --accept history --save {directory}");
            }
        }

        world.Require(false, "finish never succeeds");
    }

    private async Task RepeatAsync(string arguments, Workload? alongside = null)
    {
        for (int attempt = 0; await ExecuteAsync(arguments, attempt, alongside) != 0; attempt++)
        {
            world.Require(attempt < MaxAttempts, $"{arguments.Split(' ')[0]} never succeeds");
        }
    }

    /// <summary>The first attempts are killed or lose calls.</summary>
    private async Task<int?> ExecuteAsync(string arguments, int attempt, Workload? alongside)
    {
        bool isCalm = attempt >= 4;
        world.Loss = isCalm ? 0 : world.Pick([0, 0.002]);
        var command = new Command(_rules, arguments, isCalm ? 0 : world.Pick([0, 0.005, 0.05]));
        while (command.IsRunning)
        {
            KeepRunning(isCalm ? 0 : _killChance);
            alongside?.Step();
            await world.WaitAsync(PollMs);
        }

        // An operator takes longer to type than a killed command's last request takes to arrive.
        await world.WaitAsync(2000);
        return command.ExitCode;
    }

    private async Task WorkAsync(Workload workload, int seconds, bool hasRuns)
    {
        world.Loss = world.Pick([0, 0.002, 0.02]);
        for (long untilMs = world.NowMs + (seconds * 1000); world.NowMs < untilMs;)
        {
            if (hasRuns)
            {
                KeepRunning(_killChance);
            }

            workload.Step();
            await world.WaitAsync(world.Random.Next(2 * PollMs));
        }
    }

    private void KeepRunning(double killChance)
    {
        int index = world.Random.Next(_runs.Length);
        if (_runs[index] is not { IsRunning: true } && world.Chance(0.05))
        {
            _runs[index] = new Command(_rules, $"run{_runFlags}", killChance);
        }
    }
}
