using System.Diagnostics;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;
using Barnabas.Tests.Processes;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>A relay process sends 60 records in batches of 10, and is killed or paused during the third batch.</summary>
public sealed class KilledRelayTests(PostgresServer server) : OutboxFixture
{
    private readonly string _database = server.NewDatabase();
    private readonly TaskCompletionSource _thirdCommit = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _commitAllowed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Process? _relay;

    [Fact]
    public async Task Kill_before_the_commit_causes_no_duplicate()
    {
        Process relay = await RunUntilThirdCommitAsync();
        relay.Kill();
        await relay.WaitForExitAsync();

        await using Instance successor = await StartAsync(Quick);
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(0, 60), await ValuesAsync());
    }

    [Fact]
    public async Task Kill_between_the_commit_and_the_delete_repeats_that_batch_only()
    {
        Process relay = await RunUntilThirdCommitAsync();
        Signal.SendStop(relay.Id);
        _commitAllowed.SetResult();
        Assert.Equal(Numbers(0, 30), await ValuesAsync());
        relay.Kill();
        await relay.WaitForExitAsync();

        await using Instance successor = await StartAsync(Quick);
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(0, 30).Concat(Numbers(20, 40)), await ValuesAsync());
    }

    [Fact]
    public async Task Paused_relay_is_fenced_and_takes_over_again_later()
    {
        Process relay = await RunUntilThirdCommitAsync();
        Signal.SendStop(relay.Id);
        await using (await StartAsync(Quick))
        {
            await RowsLeftAsync(0);
        }

        _commitAllowed.SetResult();
        Signal.SendContinue(relay.Id);
        await SaveAsync(Numbers(60, 5));
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(0, 65), await ValuesAsync());
    }

    public override async ValueTask DisposeAsync()
    {
        if (_relay is not null)
        {
            _relay.Kill();
            await _relay.WaitForExitAsync();
            TestContext.Current.TestOutputHelper?.WriteLine(await _relay.StandardOutput.ReadToEndAsync() + await _relay.StandardError.ReadToEndAsync());
            _relay.Dispose();
        }

        await base.DisposeAsync();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => options.UseNpgsql(_database);

    private async Task<Process> RunUntilThirdCommitAsync()
    {
        await SaveAsync(Numbers(0, 60));
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.Default);
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.Default);
        Kafka.Replies.Next(ApiKey.EndTxn, _ =>
        {
            _thirdCommit.SetResult();
            return FakeReply.When(_commitAllowed.Task);
        });
        string program = Path.Combine(
            AppContext.BaseDirectory.Replace("Barnabas.Client.Outbox.EndToEnd.Tests", "Barnabas.OutboxRelay"), "Barnabas.OutboxRelay");
        _relay = Process.Start(Tool.Describe(program, [_database, Kafka.BootstrapServers], null))!;
        await _thirdCommit.Task.WaitAsync(Bound);
        return _relay;
    }
}
