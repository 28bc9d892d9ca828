using Gantry.Cli.Client;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>Formats where a service is reached from outside.</summary>
internal static class ServiceAddressFormatter
{
    /// <returns>Its URLs, each with the state of its certificate, and then its published ports.</returns>
    public static List<string> List(ServiceStatus service, ApiClient api)
    {
        var server = api.LastAddress is ApiAddress.Https https ? https.Host : "localhost";
        return [.. service.Urls.Select(url => Format(url, server)), .. service.Ports.Select(port => $"port {port}")];
    }

    private static string Format(ServiceUrl url, string server)
    {
        var address = url.Format(server) + (url.IsInMaintenance ? " (maintenance)" : "");
        return url.Certificate switch
        {
            null => address,
            "internal" => $"{address} (certificate of the cluster's CA)",
            "staging" => $"{address} (staging certificate)",
            var state => $"{address} (certificate {state})",
        };
    }
}
