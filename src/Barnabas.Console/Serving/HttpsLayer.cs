using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Network.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using ConnectionContext = Microsoft.AspNetCore.Connections.ConnectionContext;

namespace Barnabas.WebConsole.Serving;

/// <summary>TLS for the HTTP port. Thread-safe.</summary>
internal sealed partial class HttpsLayer
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    private readonly HttpsCertificate _certificate;
    private readonly Func<KafkaBroker?> _broker;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <exception cref="ConfigurationException">There is no usable certificate.</exception>
    public HttpsLayer(BrokerConfiguration configuration, Func<KafkaBroker?> broker, TimeProvider time, ILogger logger)
    {
        (_broker, _time, _logger) = (broker, time, logger);
        _certificate = new HttpsCertificate(configuration, time, logger);
    }

    /// <summary>Whether the certificate was issued for this host name.</summary>
    public bool Covers(string host) => Uri.CheckHostName(host) == UriHostNameType.Dns && _certificate.Identity.Certificate.MatchesHostname(host);

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var plain = connection.Transport;
        await using var secure = new SslStream(new DuplexStream(plain.Input.AsStream(), plain.Output.AsStream()));
        var node = _broker();
        Handshake handshake = new() { IsEarly = node is null };
        var options = _certificate.NewOptions(node);
        if (node is { Schemas.IsEnabled: true, RegistryEndpoint.Listeners.CertificateCheck: { } check })
        {
            check.AskForCertificate(options, principal => handshake.Certified = principal);
        }

        try
        {
            using var timeout = new CancellationTokenSource(HandshakeTimeout, _time);
            await secure.AuthenticateAsServerAsync(options, timeout.Token);
        }
        catch (Exception e) when (e is AuthenticationException or IOException or OperationCanceledException)
        {
            LogHandshake(connection.RemoteEndPoint, e.Message);
            return;
        }

        var pipes = new Pipes(PipeReader.Create(secure, new(leaveOpen: true)), PipeWriter.Create(secure, new(leaveOpen: true)));
        connection.Transport = pipes;
        connection.Features.Set(handshake);
        await next(connection);
        await pipes.Input.CompleteAsync();
        await pipes.Output.CompleteAsync();
        connection.Transport = plain;
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The TLS handshake with {Peer} failed: {Reason}")]
    private partial void LogHandshake(EndPoint? peer, string reason);

    /// <summary>A feature of the connection, and so of its requests.</summary>
    internal sealed class Handshake
    {
        /// <summary>Whether the node was still starting, so that it was unknown whether to ask for a certificate.</summary>
        public bool IsEarly { get; init; }

        /// <summary>The principal of the client's certificate, for the schema registry.</summary>
        public KafkaPrincipal? Certified { get; set; }
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
