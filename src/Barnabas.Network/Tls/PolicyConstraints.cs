using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Network.Tls;

/// <summary>An issuer's <c>requireExplicitPolicy</c> (RFC 5280, 4.2.1.11), which OpenSSL checks only on request. Stateless.</summary>
internal static class PolicyConstraints
{
    private const string Policies = "2.5.29.32", AnyPolicy = "2.5.29.32.0", Mappings = "2.5.29.33", Constraints = "2.5.29.36";

    /// <summary>Returns what follows "The certificate" in a refusal, or null. The path begins with the peer's certificate, and leaves out the trusted one.</summary>
    public static string? FaultOf(X509Certificate2[] path)
    {
        try
        {
            return path.Where(static (certificate, below) => SkippedBy(certificate) <= below).FirstOrDefault() is { } demanding && !HasCommonPolicy(path)
                ? $"shares no certificate policy with its issuers, which {demanding.Label} requires: have it issued under one of their policies"
                : null;
        }
        catch (AsnContentException e)
        {
            return $"has a chain whose policies cannot be read ({e.Message.TrimEnd('.')}): have it issued again";
        }
    }

    /// <summary>How many certificates may follow before a policy is required; null if it never is.</summary>
    private static int? SkippedBy(X509Certificate2 certificate)
    {
        Asn1Tag required = new(TagClass.ContextSpecific, 0);
        return Read(certificate, Constraints) is { HasData: true } fields && fields.PeekTag() == required && fields.TryReadInt32(out int count, required) ? count : null;
    }

    private static bool HasCommonPolicy(X509Certificate2[] path)
    {
        HashSet<string> valid = [AnyPolicy];
        for (int i = path.Length - 1; i >= 0; i--)
        {
            HashSet<string> own = [.. Entries(path[i], Policies).Select(static entry => entry.ReadObjectIdentifier())];
            valid = valid.Contains(AnyPolicy) ? [.. own, .. own.Contains(AnyPolicy) ? valid : []] : own.Contains(AnyPolicy) ? valid : [.. valid.Intersect(own)];
            var mapped = Entries(path[i], Mappings).Select(static entry => (From: entry.ReadObjectIdentifier(), To: entry.ReadObjectIdentifier())).ToLookup(static pair => pair.From, static pair => pair.To);
            valid = [.. valid.SelectMany(policy => mapped[policy].DefaultIfEmpty(policy))];
        }

        return valid.Count > 0;
    }

    private static IEnumerable<AsnReader> Entries(X509Certificate2 certificate, string extension)
    {
        for (AsnReader? entries = Read(certificate, extension); entries is { HasData: true };)
        {
            yield return entries.ReadSequence();
        }
    }

    private static AsnReader? Read(X509Certificate2 certificate, string extension) =>
        certificate.Extensions[extension] is { } found ? new AsnReader(found.RawData, AsnEncodingRules.BER).ReadSequence() : null;
}
