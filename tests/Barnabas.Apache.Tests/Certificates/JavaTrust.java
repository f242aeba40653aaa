import java.io.ByteArrayInputStream;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Scanner;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** Reads lines of a name, a trusted certificate and a chain, and prints whether Kafka's default trust manager accepts the chain from a client and a server. */
public class JavaTrust {
    interface Check {
        void run() throws CertificateException;
    }

    public static void main(String[] arguments) throws Exception {
        for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
            String[] fields = lines.nextLine().split("\t");
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            store.setCertificateEntry("trusted", read(fields[1]));
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            X509TrustManager trust = (X509TrustManager) factory.getTrustManagers()[0];
            X509Certificate[] chain = new X509Certificate[fields.length - 2];
            for (int i = 0; i < chain.length; i++) {
                chain[i] = read(fields[i + 2]);
            }

            // TLS 1.3 passes this name for the key exchange.
            System.out.println(fields[0] + ": " + verdict(() -> trust.checkClientTrusted(chain, "UNKNOWN")) + " " + verdict(() -> trust.checkServerTrusted(chain, "UNKNOWN")));
        }
    }

    static String verdict(Check check) {
        try {
            check.run();
            return "accepted";
        } catch (CertificateException refusal) {
            return "refused";
        }
    }

    static X509Certificate read(String text) throws CertificateException {
        return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(Base64.getDecoder().decode(text)));
    }
}
