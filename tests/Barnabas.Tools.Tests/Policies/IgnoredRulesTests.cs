using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Policies;

[Slow]
public sealed class IgnoredRulesTests
{
    [Fact]
    public async Task A_running_broker_that_ignores_rules_is_a_problem_and_prevents_new_ones_but_a_retired_controller_does_not()
    {
        int port = Ports.Next();
        await using var cluster = await KafkaCluster.StartAsync(
            ("process.roles", "broker,controller"),
            ("listeners", $"PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:{port}"),
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"),
            ("broker.session.timeout.ms", "600000"),
            ("controller.listener.names", "CONTROLLER"));
        var person = new OnCall(cluster.BootstrapServers);
        await cluster.ChangeRulesAsync("set all protected=true");
        await cluster.ChangeRulesAsync("set other replicas=1");

        List<ControllerRegistrationRequest.Listener> retired = [new() { Name = "CONTROLLER", Host = "127.0.0.1", Port = 1 }];
        await SendAsync(port, new ControllerRegistrationRequest { ControllerId = 8, Listeners = retired });
        await SendAsync(port, new BrokerRegistrationRequest
        {
            BrokerId = 7,
            ClusterId = cluster.Broker.ClusterId,
            Listeners = [new() { Name = "OTHER", Host = "127.0.0.1", Port = 1 }],
            LogDirs = [new Guid("11111111-2222-4333-8444-555555555555")],
            Features =
            [
                .. SupportedFeatures.All.Select(static one => new BrokerRegistrationRequest.Feature
                {
                    Name = one.Key,
                    MinSupportedVersion = one.Value.Min,
                    MaxSupportedVersion = one.Value.Max,
                }),
            ],
        }, version: 4);
        await Wait.UntilAsync(() => Task.FromResult(cluster.Broker.Image.Cluster.Broker(7) is not null));
        await HeartbeatAsync(wantsFence: false);

        Assert.Equal(7, (int)Assert.Single((await person.SeesAmongOthersAsync("rules-not-enforced"))["nodes"]!.AsArray())!);
        Assert.Contains("node 7.", (await person.TryAsync("rules set new protected=true")).Failed().Error);
        await person.RunAsync("configs --alter --broker-defaults --add-config log.cleaner.threads=2");
        await cluster.ChangeRulesAsync("delete other");

        await HeartbeatAsync(wantsFence: true);
        await cluster.ChangeRulesAsync("set new protected=true");

        async Task HeartbeatAsync(bool wantsFence)
        {
            long epoch = cluster.Broker.Image.Cluster.Broker(7)!.Epoch;
            await SendAsync(port, new BrokerHeartbeatRequest { BrokerId = 7, BrokerEpoch = epoch, CurrentMetadataOffset = epoch, WantFence = wantsFence });
            await Wait.UntilAsync(() => Task.FromResult(cluster.Broker.Image.Cluster.Broker(7)!.Fenced == wantsFence));
        }
    }

    [Fact]
    public void A_rule_is_refused_if_a_dedicated_controller_cannot_register()
    {
        Dictionary<string, string> settings = new() { ["barnabas.topic.rule.all"] = "protected=true" };

        Assert.False(MetadataImage.Empty.Features.MetadataVersion.SupportsControllerRegistration);
        Assert.Contains("3.7-IV0", TopicRuleSettings.ErrorOf(MetadataImage.Empty, voters: [1], ConfigResource.ClusterDefault, settings));
    }

    private static async Task SendAsync(int port, IRequest request, short version = 0)
    {
        var frame = new MessageWriter();
        frame.WriteInt32(0);
        new RequestHeader { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version, ClientId = "test" }
            .Encode(frame, HeaderVersions.OfRequest(request.ApiKey, version));
        request.Encode(frame, version);
        await using var connection = await KafkaConnection.ConnectAsync("127.0.0.1", port, new KafkaConnectionOptions(), TimeProvider.System);
        (await connection.SendAsync(frame)).Dispose();
    }
}
