using System.CommandLine;
using System.Globalization;
using Barnabas.ClientLoad;
using Barnabas.ClientLoad.Service;
using Barnabas.Protocol.Records;

const string ClientId = "barnabas-client-load";
var bootstrap = new Option<string>("--bootstrap-server") { Description = "host:port of a broker.", Required = true };
var topic = new Option<string>("--topic") { Description = "It has to be there.", Required = true };
var partitions = new Option<int>("--partitions") { Description = "How many the topic has.", DefaultValueFactory = _ => 1 };
var records = new Option<int>("--records") { Description = "How many are measured.", DefaultValueFactory = _ => 1_000_000 };
var warmUp = new Option<int>("--warm-up") { Description = "How many go before.", DefaultValueFactory = _ => 200_000 };
var size = new Option<int>("--size") { Description = "Bytes of a record's value.", DefaultValueFactory = _ => 1024 };
var codec = new Option<CompressionCodec>("--codec") { Description = "compression.type", DefaultValueFactory = _ => CompressionCodec.None };
var batch = new Option<int>("--batch-size") { Description = "batch.size", DefaultValueFactory = _ => 16_384 };
var linger = new Option<int>("--linger") { Description = "linger.ms", DefaultValueFactory = _ => 5 };
var producers = new Option<int>("--producers") { Description = "How many run side by side.", DefaultValueFactory = _ => 1 };
var rate = new Option<int>("--rate") { Description = "Records a second.", DefaultValueFactory = _ => 10_000 };
var seconds = new Option<int>("--seconds") { Description = "How long is measured.", DefaultValueFactory = _ => 10 };
var warmUpSeconds = new Option<int>("--warm-up-seconds") { Description = "How long it runs before.", DefaultValueFactory = _ => 5 };

var produce = new Command("produce", "Sends records as fast as it can, by callbacks.") { bootstrap, topic, records, warmUp, size, codec, batch, linger };
produce.SetAction(async (parsed, _) =>
{
    var load = new ProducerLoad(new()
    {
        BootstrapServers = parsed.GetValue(bootstrap)!,
        ClientId = ClientId,
        CompressionType = parsed.GetValue(codec),
        BatchSize = parsed.GetValue(batch),
        LingerMs = parsed.GetValue(linger),
    });
    Console.WriteLine(await load.RunAsync(parsed.GetValue(topic)!, parsed.GetValue(size), parsed.GetValue(warmUp), parsed.GetValue(records)));
    return 0;
});

var transact = new Command("transact", "Commits transactions of --records records, one after the other.") { bootstrap, topic, partitions, producers, records, size, seconds, warmUpSeconds };
transact.SetAction(async (parsed, _) =>
{
    var load = new TransactionLoad(
        new() { BootstrapServers = parsed.GetValue(bootstrap)!, ClientId = ClientId }, parsed.GetValue(topic)!, parsed.GetValue(partitions), parsed.GetValue(records), parsed.GetValue(size));
    Console.WriteLine(await load.RunAsync(parsed.GetValue(producers), TimeSpan.FromSeconds(parsed.GetValue(warmUpSeconds)), TimeSpan.FromSeconds(parsed.GetValue(seconds))));
    return 0;
});

var pids = new Option<int[]>("--pid") { Description = "Process ids of the nodes.", Required = true, AllowMultipleArgumentsPerToken = true };
var created = new Option<int>("--partitions") { Description = "How many are created.", DefaultValueFactory = _ => 3000 };
var busy = new Option<int>("--busy") { Description = "How many of them get records.", DefaultValueFactory = _ => 300 };
var noIdle = new Option<bool>("--no-idle") { Description = "Does not measure the cluster before the load." };
var service = new Command("service", "Measures a new cluster of three nodes with many quiet partitions.")
{
    bootstrap, pids, created, busy, rate, seconds, warmUpSeconds, noIdle,
};
service.Validators.Add(result =>
{
    const int Size = ServiceOptions.TopicPartitions;
    if (result.Children.All(static child => !child.Errors.Any()) && (result.GetValue(created), result.GetValue(busy)) is var (all, some)
        && (some < Size || some > all || some % Size != 0 || all % Size != 0))
    {
        result.AddError($"--partitions and --busy must be positive multiples of {Size}, and --busy must not be the larger.");
    }
});
service.SetAction(async (parsed, _) =>
{
    var options = new ServiceOptions(
        parsed.GetValue(bootstrap)!,
        parsed.GetValue(pids)!,
        parsed.GetValue(created),
        parsed.GetValue(busy),
        parsed.GetValue(rate),
        TimeSpan.FromSeconds(parsed.GetValue(warmUpSeconds)),
        TimeSpan.FromSeconds(parsed.GetValue(seconds)));
    Console.WriteLine(await new ServiceLoad(options with { MeasuresIdle = !parsed.GetValue(noIdle) }).RunAsync());
    return 0;
});

var root = new RootCommand("Puts loads on a cluster with our client.") { produce, transact, service };

var prefix = new Option<string>("--prefix") { Description = "The beginning of the topics' names.", Required = true };
var rack = new Option<string>("--rack") { Description = "client.rack of one consumer.", Required = true };
var groups = new Option<string[]>("--groups") { Description = "Each gets one member.", Required = true, AllowMultipleArgumentsPerToken = true };
var ids = new Option<string[]>("--transactional-ids") { Description = "Each gets a producer.", Required = true, AllowMultipleArgumentsPerToken = true };
var busyRate = new Option<int>("--busy-rate") { Description = "Records a second without idempotence.", Required = true };
var sickness = new Command("sickness", "Runs the clients of sick.sh, and prints what happens to each record.")
{
    bootstrap, prefix, rack, groups, ids, rate, busyRate,
};
sickness.SetAction(async (parsed, _) =>
{
    var load = new SicknessLoad(parsed.GetValue(bootstrap)!, parsed.GetValue(prefix)!, parsed.GetValue(rate), parsed.GetValue(busyRate));
    await load.RunAsync(parsed.GetValue(rack)!, parsed.GetValue(groups)!, parsed.GetValue(ids)!);

    // The consumers never end, unless they fail.
    return 1;
});
root.Add(sickness);

var join = new Command("join", "Prints the most seconds for which a joining member leaves partitions without an owner.") { bootstrap, topic, partitions };
join.SetAction(async (parsed, _) =>
{
    var load = new JoinLoad(parsed.GetValue(bootstrap)!, parsed.GetValue(topic)!, parsed.GetValue(partitions));
    TimeSpan[] unread = await Task.WhenAll(Enumerable.Range(0, 5).Select(second => load.RunAsync(TimeSpan.FromSeconds(second + 0.2))));
    Console.WriteLine(unread.Max().TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture));
    return 0;
});
root.Add(join);
return await root.Parse(args).InvokeAsync();
