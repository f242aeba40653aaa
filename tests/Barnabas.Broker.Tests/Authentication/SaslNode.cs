using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Authentication;

/// <summary>
/// A broker in this process with a SASL listener and an open one. It collects its own log and that of its clients, and checks at the end that no secret is in
/// it: every secret of these tests contains "hunter2", and every token begins with "eyJ".
/// </summary>
internal sealed class SaslNode : IAsyncDisposable
{
    public const string Password = "hunter2";
    public const string PlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
    public const string PlainKey = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

    private readonly LogLines _log = new();
    private KafkaBroker? _broker;

    public static SaslOptions Alice { get; } = SaslOptions.Plain("alice", Password);

    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("barnabas-sasl-").FullName;

    public ShiftedTime Time { get; } = new();

    public string KafkaOpts { get; set; } = "";

    public KafkaBroker Broker => _broker!;

    public string Log => _log.ToString();

    public string Address => $"127.0.0.1:{Broker.Listeners[0].Port}";

    public string OpenAddress => $"127.0.0.1:{Broker.Listeners[1].Port}";

    public async Task StartAsync(params (string Key, string Value)[] settings)
    {
        Dictionary<string, string> all = new()
        {
            ["process.roles"] = "broker,controller",
            ["node.id"] = "1",
            ["log.dirs"] = Path.Combine(Directory, "data"),
            ["listeners"] = $"SASL_PLAINTEXT://127.0.0.1:{Ports.Next()},PLAINTEXT://127.0.0.1:{Ports.Next()},CONTROLLER://127.0.0.1:0",
            ["listener.security.protocol.map"] = "SASL_PLAINTEXT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            ["controller.listener.names"] = "CONTROLLER",
            ["offsets.topic.replication.factor"] = "1",
            ["offsets.topic.num.partitions"] = "1",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["connection.failed.authentication.delay.ms"] = "0",
            ["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256",
            [PlainKey] = $"{PlainModule} required user_alice={Password} user_bob={Password};",
        };
        Array.ForEach(settings, setting => all[setting.Key] = setting.Value);
        _broker = await CheckedStart.StartAsync(new() { Configuration = BrokerConfiguration.Parse(all), Logging = _log, Time = Time, SystemProperties = JavaOptions.Parse(KafkaOpts) });
    }

    public T Client<T>(T options, SaslOptions sasl)
        where T : ClientOptions =>
        (T)((ClientOptions)options with { BootstrapServers = Address, SecurityProtocol = SecurityProtocol.SaslPlaintext, Sasl = sasl, Logging = _log, Time = Time });

    public AdminClient Admin(SaslOptions sasl) => new(Client(new AdminOptions(), sasl));

    /// <summary>Logs in, and returns the principal that the broker saw.</summary>
    public async Task<string> LogInAsync(SaslOptions sasl)
    {
        await using AdminClient admin = Admin(sasl);
        await admin.ListTopicsAsync();
        return _log.Texts.Last(static line => line.Contains(" has logged in ")).Split(" has ")[0];
    }

    public async Task<string> RefusalAsync(SaslOptions sasl)
    {
        var refusal = await Assert.ThrowsAsync<KafkaAuthenticationException>(() => LogInAsync(sasl));
        _log.LogInformation(refusal, "Refused.");
        return refusal.Message;
    }

    public async ValueTask DisposeAsync()
    {
        await (_broker?.KillAsync() ?? Task.CompletedTask);
        System.IO.Directory.Delete(Directory, recursive: true);
        Assert.DoesNotMatch($@"{Password}|eyJ[\w-]{{30}}", Log);
    }
}
