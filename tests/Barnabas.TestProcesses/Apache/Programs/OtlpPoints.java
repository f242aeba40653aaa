import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;

/**
 * Decodes the OTLP messages in the named files with OpenTelemetry's generated classes, which Apache Kafka's client contains, and prints a line for each point.
 */
public class OtlpPoints {
    public static void main(String[] files) throws Exception {
        for (String file : files) {
            for (var resource : MetricsData.parseFrom(Files.readAllBytes(Path.of(file))).getResourceMetricsList()) {
                for (var scope : resource.getScopeMetricsList()) {
                    for (var metric : scope.getMetricsList()) {
                        var sum = metric.getSum();
                        for (var point : metric.hasSum() ? sum.getDataPointsList() : metric.getGauge().getDataPointsList()) {
                            String kind = metric.hasSum() ? sum.getAggregationTemporality() + (sum.getIsMonotonic() ? ",monotonic" : "") : "gauge";
                            System.out.println(String.join("\t",
                                metric.getName(), kind, "" + point.getAsDouble(), text(resource.getResource().getAttributesList()),
                                text(point.getAttributesList()), "" + point.getStartTimeUnixNano() / 1000000, "" + point.getTimeUnixNano() / 1000000));
                        }
                    }
                }
            }
        }
    }

    private static String text(List<KeyValue> attributes) {
        return attributes.stream().map(one -> one.getKey() + "=" + one.getValue().getStringValue()).collect(Collectors.joining(","));
    }
}
