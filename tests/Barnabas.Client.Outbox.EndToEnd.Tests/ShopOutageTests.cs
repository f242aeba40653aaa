using System.Collections.Concurrent;
using System.Diagnostics;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Tests.Processes;
using Microsoft.EntityFrameworkCore;
using Shop.Orders;
using Shop.Payments;

namespace Barnabas.Client.Outbox.EndToEnd.Tests;

/// <summary>Two processes of the shop and three brokers are killed in turn, and PostgreSQL is away for a minute.</summary>
public sealed class ShopOutageTests : IAsyncDisposable
{
    private const int Orders = 10_000;
    private const int Rounds = 10;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Outage = TimeSpan.FromMinutes(1);

    private readonly PostgresServer _postgres = new();
    private readonly TemporaryDirectory _temporary = new();
    private readonly List<BrokerProcess> _brokers = [];
    private readonly Process?[] _shops = new Process?[2];
    private readonly string[] _urls = [$"http://127.0.0.1:{Ports.Next()}", $"http://127.0.0.1:{Ports.Next()}"];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly ConcurrentBag<Guid> _accepted = [];
    private string _orders = "";
    private string _payments = "";

    private string Bootstrap => string.Join(',', _brokers.Select(static broker => broker.Bootstrap));

    [Fact]
    public async Task Every_order_has_each_effect_once()
    {
        Storm.Require();
        _orders = _postgres.NewDatabase();
        _payments = _postgres.NewDatabase();
        await Task.WhenAll(_postgres.InitializeAsync().AsTask(), StartBrokersAsync());
        await RestartShopAsync(0);
        await RestartShopAsync(1);

        for (int round = 0; round < Rounds; round++)
        {
            int half = _accepted.Count + (Orders / Rounds / 2);
            Task placing = Parallel.ForAsync(0, Orders / Rounds, new ParallelOptions { MaxDegreeOfParallelism = 8 }, (number, _) => PlaceAsync(number));
            await Poll.UntilAsync("half of the round's orders are placed", Bound, () => _accepted.Count >= half);
            await DisturbAsync(round);
            await placing;
        }

        await using var orders = new OrdersDb(new DbContextOptionsBuilder<OrdersDb>().UseNpgsql(_orders).Options);
        await using var payments = new PaymentsDb(new DbContextOptionsBuilder<PaymentsDb>().UseNpgsql(_payments).Options);
        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = Bootstrap });
        await DrainAsync(admin, orders, "orders", "payments");
        await DrainAsync(admin, payments, "payments", "orders", "mail");

        List<Order> placed = await orders.Orders.ToListAsync();
        Assert.Equal(Orders, placed.IntersectBy(_accepted, static order => order.Id).Count());
        Assert.All(placed, static order => Assert.Equal((OrderStatus.Paid, order.Amount), (order.Status, order.Paid)));
        Assert.Equal(placed.Select(static order => order.Id).Order(), (await payments.Payments.Select(payment => payment.OrderId).ToListAsync()).Order());
        foreach (string source in (string[])["orders.payments", "payments.orders", "payments.mail"])
        {
            Assert.Equal(0, (await EndsAsync(admin, $"{source}.dead-letter")).Values.Sum());
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(KillShopAsync(0), KillShopAsync(1));
        await Task.WhenAll(_brokers.Select(static broker => broker.DisposeAsync().AsTask()));
        await _postgres.DisposeAsync();
        _http.Dispose();
        _temporary.Dispose();
    }

    private static async Task<Dictionary<TopicPartition, long>> EndsAsync(AdminClient admin, string topic)
    {
        var partitions = (await admin.DescribeTopicsAsync([topic]))[topic].EnsureSuccess().Partitions;
        var ends = await admin.ListOffsetsAsync(partitions.ToDictionary(found => new TopicPartition(topic, found.Partition), static _ => OffsetSpec.Latest));
        return ends.EnsureSuccess().ToDictionary(static end => end.Key, static end => end.Value.Offset);
    }

    private static async Task DrainAsync(AdminClient admin, DbContext writer, string topic, params string[] groups)
    {
        await Poll.UntilAsync(
            $"the outbox for {topic} is empty", Bound, async () => !await writer.Database.SqlQueryRaw<long>("SELECT id FROM kafka_outbox").AnyAsync());
        var ends = await EndsAsync(admin, topic);
        foreach (string group in groups)
        {
            await Poll.UntilAsync($"{group} has read {topic}", Bound, async () =>
                (await admin.ListConsumerGroupOffsetsAsync(group, [.. ends.Keys])).EnsureSuccess().All(commit => commit.Value?.Offset >= ends[commit.Key]));
        }
    }

    private async Task DisturbAsync(int round)
    {
        if (round == Rounds / 2)
        {
            await _postgres.StopAsync();
            await Task.Delay(Outage);
            await _postgres.StartAsync();
        }
        else if (round % 2 == 0)
        {
            await RestartShopAsync(round / 2 % _shops.Length);
        }
        else
        {
            BrokerProcess broker = _brokers[(round + 1) / 4 % _brokers.Count];
            await broker.KillAsync();
            await broker.StartAsync();
        }
    }

    private async Task StartBrokersAsync()
    {
        _brokers.AddRange(Enumerable.Range(0, 3).Select(static _ => new BrokerProcess(BrokerKind.Barnabas, null, BrokerProcess.ShortSessions)));
        string voters = string.Join(',', _brokers.Select(static (broker, index) => $"{index + 1}@127.0.0.1:{broker.ControllerPort}"));
        foreach (var (index, broker) in _brokers.Index())
        {
            broker.Set("node.id", $"{index + 1}");
            broker.Set("controller.quorum.voters", voters);
            broker.Set("default.replication.factor", "3");
            broker.Set("min.insync.replicas", "2");
            broker.Set("transaction.state.log.min.isr", "2");
            foreach (string topic in (string[])["offsets.topic", "transaction.state.log"])
            {
                broker.Set($"{topic}.replication.factor", "3");
                broker.Set($"{topic}.num.partitions", "3");
            }

            await broker.FormatAsync();
        }

        await Task.WhenAll(_brokers.Select(static broker => broker.StartAsync()));
    }

    private async Task RestartShopAsync(int index)
    {
        Assert.False(_shops[index]?.HasExited == true, $"Shop {index} has stopped by itself.");
        await KillShopAsync(index);
        const string Project = "Barnabas.Samples.Shop";
        string[] arguments =
        [
            $"--Urls={_urls[index]}",
            "--Logging:LogLevel:Default=Critical",
            "--Kafka:session.timeout.ms=10000",
            $"--ConnectionStrings:kafka={Bootstrap}",
            $"--ConnectionStrings:orders={_orders}",
            $"--ConnectionStrings:payments={_payments}",
        ];
        string program = Path.Combine(AppContext.BaseDirectory.Replace("Barnabas.Client.Outbox.EndToEnd.Tests", Project), Project);
        _shops[index] = Process.Start(
            new ProcessStartInfo(program, arguments) { WorkingDirectory = _temporary.Path, Environment = { ["TMPDIR"] = _temporary.Path } });
        await Poll.UntilAsync("the shop listens", Bound, () => SucceedsAsync(() => _http.GetStringAsync($"{_urls[index]}/mails")));
    }

    private async Task KillShopAsync(int index)
    {
        using Process? shop = _shops[index];
        _shops[index] = null;
        shop?.Kill();
        await (shop?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    /// <summary>An attempt that fails may have placed an order too, which must have its effects like any other.</summary>
    private async ValueTask PlaceAsync(int number)
    {
        var order = new { customer = $"customer-{number}@example.org", item = "a book", amount = number + 1 };
        await Poll.UntilAsync("the order is accepted", Bound, () => SucceedsAsync(async () =>
        {
            using var response = await _http.PostAsJsonAsync($"{_urls[number++ % _urls.Length]}/orders", order);
            _accepted.Add((await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Order>())!.Id);
        }), everyMilliseconds: 500);
    }

    private static async Task<bool> SucceedsAsync(Func<Task> request)
    {
        try
        {
            await request();
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
