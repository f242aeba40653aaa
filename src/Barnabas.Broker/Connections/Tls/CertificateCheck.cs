using Barnabas.Broker.Checks;
using Barnabas.Metadata.Status;
using Barnabas.Network.Tls;

namespace Barnabas.Broker.Tls;

/// <summary>Reports the certificates in use that cannot be served, or that expire soon or have an issuer that does. Thread-safe.</summary>
internal sealed class CertificateCheck(NodeTls tls)
{
    private const long NoticeMs = 30 * TimeSpan.MillisecondsPerDay;

    private const string Fix = "Replace the certificate, and reload or restart the node unless it watches the file. "
        + "If cluster init made the node's certificate, `barnabas cluster renew DIRECTORY` writes a new one.";

    public void Run(Inspection inspection)
    {
        foreach (var (name, listener) in tls.Loaded)
        {
            if (listener.WhyUnusable is { } reason)
            {
                inspection.Report(ProblemKind.CertificateUnusable.Of(
                    $"Listener {name} fails every TLS handshake. {reason}",
                    $"{TlsServer.Remedy} Then reload or restart the node, unless it watches the file.") with
                {
                    AllowsRestarts = !listener.IsBetweenNodes,
                    Nodes = [inspection.NodeId],
                });
            }

            foreach (var (label, end) in listener.Expiries.Where(one => one.End.ToUnixTimeMilliseconds() - inspection.NowMs < NoticeMs))
            {
                long endMs = end.ToUnixTimeMilliseconds();
                bool hasExpired = endMs <= inspection.NowMs;
                string text = $"The certificate {label} {(hasExpired ? "expired" : "expires")} at {StatusWords.Time(endMs)}. "
                    + "New connections fail from that time on.";
                inspection.Report(ProblemKind.CertificateExpiring.Of(text, Fix) with
                {
                    IsCritical = hasExpired,
                    SinceMs = hasExpired ? endMs : null,
                    Nodes = [inspection.NodeId],
                    Details = [$"Listener {name} uses {listener.Identity?.Source}"],
                });
            }
        }
    }
}
