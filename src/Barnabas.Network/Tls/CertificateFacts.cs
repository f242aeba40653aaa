using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Network.Tls;

/// <summary>Extracts the properties of a certificate that checks and messages need.</summary>
internal static class CertificateFacts
{
    extension(X509Certificate2 certificate)
    {
        /// <summary>The host names and addresses among the subject's alternative names.</summary>
        public IReadOnlyList<string> Hosts =>
        [
            .. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
                .SelectMany(static names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(static address => address.ToString()))),
        ];

        /// <summary>Java takes an IP address only from the alternative names. The system's check also accepts one in the common name.</summary>
        public bool IsForOtherHost(string host, SslPolicyErrors errors) => errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            || (IPAddress.TryParse(host, out IPAddress? address)
                && !certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(static names => names.EnumerateIPAddresses())
                    .Any(named => named.GetAddressBytes().AsSpan().SequenceEqual(address.GetAddressBytes())));

        /// <summary>The subject for a message.</summary>
        public string Label => DistinguishedName.Quote(certificate.SubjectName);

        /// <summary>Why the certificate is not valid today, with the remedy; null if it is. The machine's clock decides, as it does in the system's checks.</summary>
        public string? FaultOfDates()
        {
            DateTime now = TimeProvider.System.GetUtcNow().UtcDateTime;
            (DateTime first, DateTime last) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
            return now > last ? $"expired at {last:u}: renew it, or correct this machine's clock, which shows {now:u}"
                : now < first ? $"is not valid before {first:u}: correct this machine's clock, which shows {now:u}, or have the certificate reissued"
                : null;
        }
    }
}
