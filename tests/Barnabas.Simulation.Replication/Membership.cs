using Barnabas.Broker.Membership;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Sickness;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Replication;

/// <summary>Registers a broker and sends its heartbeats, as the real <see cref="MembershipMachine"/> wants it.</summary>
internal sealed class Membership(SimulatedBroker broker, SimulatedCluster cluster, Random random, long previousEpoch)
{
    private const int Timeout = 500;

    private readonly MembershipMachine _machine = new(new()
    {
        HeartbeatInterval = TimeSpan.FromMilliseconds(cluster.Settings.HeartbeatInterval),
        JoinLimit = TimeSpan.MaxValue,
        LeaveLimit = TimeSpan.FromMilliseconds(cluster.Settings.SessionTimeout),
    });

    private bool _isAsking;
    private bool _isLeaving;

    public Guid Incarnation { get; } = KafkaUuid.Create(random);

    public bool HasJoined { get; private set; }

    public long BrokerEpoch => _machine.BrokerEpoch;

    private TimeSpan Now => TimeSpan.FromMilliseconds(cluster.Events.Now);

    public void Start()
    {
        _machine.Start(Now);
        Ask();
    }

    /// <summary>Hands over what the broker leads. The broker stops after that.</summary>
    public void Leave()
    {
        _isLeaving = true;
        Ask();
    }

    private void Ask()
    {
        if (_isAsking)
        {
            return;
        }

        if (_isLeaving && _machine.State is not (MembershipState.Leaving or MembershipState.Left))
        {
            _machine.Leave(Now);
        }

        if (_machine.State == MembershipState.Left)
        {
            broker.Stop();
            return;
        }

        _isAsking = true;
        if (_machine.State == MembershipState.Unregistered)
        {
            if (broker.IsReplaced)
            {
                throw new InvariantException($"a replaced process of broker {broker.Id} registers again, which could displace its successor");
            }

            var request = Registration();
            cluster.Network.Ask<BrokerRegistrationResponse>(
                broker,
                cluster.Controller,
                "registration",
                reply => reply(cluster.Controller.Decide((controller, context) => controller.RegisterBroker(request, context))),
                response => Continue(response is null ? _machine.OnSilence("silence", Now) : _machine.OnRegistration(response, Now)),
                Timeout);
            return;
        }

        if (_machine.WantsFence)
        {
            _machine.Unfence(Now);
        }

        var heartbeat = new BrokerHeartbeatRequest
        {
            BrokerId = broker.Id,
            BrokerEpoch = _machine.BrokerEpoch,
            CurrentMetadataOffset = broker.Image.Provenance.LastOffset,
            WantFence = _machine.WantsFence,
            WantShutDown = _machine.State == MembershipState.Leaving,
            CordonedLogDirs = [],
            UnknownTaggedFields = broker.Sickness.Vitals is { } vitals ? SicknessField.With(null, vitals) : null,
        };
        cluster.Network.Ask<BrokerHeartbeatResponse>(
            broker,
            cluster.Controller,
            "heartbeat",
            reply => reply(cluster.Controller.Decide((controller, context) => controller.Heartbeat(heartbeat, context))),
            Take,
            Timeout);
    }

    private void Take(BrokerHeartbeatResponse? response)
    {
        if (SicknessField.NewsIn(response?.UnknownTaggedFields) is { } news)
        {
            broker.Sickness.OnNews(news);
        }

        Continue(response is null ? _machine.OnSilence("silence", Now) : _machine.OnHeartbeat(response, Now, broker.Image.Cluster.Broker(broker.Id) is not null));
    }

    private void Continue(TimeSpan pause)
    {
        _isAsking = false;
        HasJoined |= _machine.State == MembershipState.Active;
        broker.In((long)pause.TotalMilliseconds, Ask);
    }

    private BrokerRegistrationRequest Registration() => new()
    {
        BrokerId = broker.Id,
        ClusterId = SimulatedCluster.ClusterId,
        IncarnationId = Incarnation,
        PreviousBrokerEpoch = cluster.Mistake == Mistake.ForgetUncleanShutdown ? cluster.Controller.Image.Cluster.Broker(broker.Id)?.Epoch ?? -1 : previousEpoch,
        LogDirs = [new Guid(broker.Id, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2)],
        Listeners = [new() { Name = "PLAINTEXT", Host = "localhost", Port = (ushort)(9000 + broker.Id) }],
        Features =
        [
            .. SupportedFeatures.All.OrderBy(static feature => feature.Key, StringComparer.Ordinal).Select(
                static feature => new BrokerRegistrationRequest.Feature { Name = feature.Key, MinSupportedVersion = feature.Value.Min, MaxSupportedVersion = feature.Value.Max }),
        ],
    };
}
