using System.Buffers;
using System.Net.Security;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Kerberos;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;
using Barnabas.Threading;

namespace Barnabas.Broker.Authentication.Kerberos;

/// <summary>
/// The broker's side of a GSSAPI login (RFC 4752): it accepts the client's ticket, then both agree to use no security layer. The ticket must be for the service
/// of <c>ownPrincipal</c>. The steps run on <c>pool</c>, because they read the keytab and write the replay cache. Used once.
/// </summary>
internal sealed class KerberosExchange(string ownPrincipal, KerberosNames names, Threads threads, Action<Action> pool) : ILoginExchange, IDisposable
{
    private const string Package = "Kerberos";

    private NegotiateAuthentication? _context;
    private bool _hasOffered;

    public ValueTask<LoginStep> AnswerAsync(byte[] message)
    {
        Completion<LoginStep> step = new(threads);
        pool(() =>
        {
            try
            {
                _context ??= new(new NegotiateAuthenticationServerOptions { Package = Package });
                step.Complete(!_context.IsAuthenticated ? Accept(_context, message) : !_hasOffered ? Offer(_context) : Conclude(_context, message));
            }
            catch (Exception e)
            {
                step.Fail(e);
            }
        });
        return new(step.Task);
    }

    public void Dispose() => _context?.Dispose();

    private static LoginStep.Refused Refuse(string detail) => LoginStep.Refused.Discreetly(SaslMechanisms.Gssapi, detail);

    private LoginStep.Refused RefuseTicket(string reason) => Refuse(
        $"the ticket is not accepted ({reason}); check that it is for the service of {ownPrincipal}, that the keyTab has the current key for the host name that the client used, and that the clocks agree");

    private LoginStep Accept(NegotiateAuthentication context, byte[] message)
    {
        if (OperatingSystem.IsLinux() && MitKerberos.CheckTicket(message, ownPrincipal) is { } reason)
        {
            return RefuseTicket(reason);
        }

        byte[]? reply = context.GetOutgoingBlob(message, out NegotiateAuthenticationStatusCode status);
        // Kerberos needs one message. Anything that needs more is an error token, or another mechanism such as NTLM.
        if (status != NegotiateAuthenticationStatusCode.Completed)
        {
            return RefuseTicket(status.ToString());
        }

        return reply is { Length: > 0 } ? new LoginStep.Challenge(reply) : Offer(context);
    }

    private LoginStep Offer(NegotiateAuthentication context)
    {
        _hasOffered = true;
        ArrayBufferWriter<byte> offer = new();
        return context.Wrap([KerberosSetup.NoSecurityLayer, 0, 0, 0], offer, requestEncryption: false, out _) == NegotiateAuthenticationStatusCode.Completed
            ? new LoginStep.Challenge(offer.WrittenSpan.ToArray())
            : Refuse("the client's ticket cannot sign messages");
    }

    private LoginStep Conclude(NegotiateAuthentication context, byte[] message)
    {
        ArrayBufferWriter<byte> choice = new();
        if (context.Unwrap(message, choice, out _) != NegotiateAuthenticationStatusCode.Completed || choice.WrittenSpan is not [KerberosSetup.NoSecurityLayer, _, _, _, ..])
        {
            return Refuse("the last message is malformed, or asks for a security layer");
        }

        // Only the ticket names the client. The authorization id that follows the choice is ignored: kafka-python puts the broker's name there.
        string principal = context.RemoteIdentity.Name ?? "";
        try
        {
            return names.UserOf(principal) is { } user
                ? new LoginStep.Accepted([], KafkaPrincipal.User(user))
                : LoginStep.Refused.Openly(
                    $"no rule in the broker's {SaslConfigs.SaslKerberosPrincipalToLocalRules} gives {principal} a user name");
        }
        catch (JavaMatchException e)
        {
            return LoginStep.Refused.Openly(
                $"a rule in the broker's {SaslConfigs.SaslKerberosPrincipalToLocalRules} cannot be applied to {principal}: {e.Message}");
        }
    }
}
