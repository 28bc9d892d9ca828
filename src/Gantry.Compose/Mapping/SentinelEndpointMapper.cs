using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Gives the servers that Redis Sentinel watches no virtual address, unless the file asks for one. Sentinel would know a server
/// by that address and by its own, and a failover would make the server a replica of itself.
/// </summary>
internal static class SentinelEndpointMapper
{
    private static readonly string[] SentinelWords = ["--sentinel", "redis-sentinel", "valkey-sentinel"];
    private static readonly string[] ServerWords = ["redis", "redis-server", "valkey", "valkey-server"];

    public static List<ServiceSpec> Apply(List<ServiceSpec> services) =>
        services.Exists(service => Runs(service, SentinelWords))
            ? services.ConvertAll(service =>
                service.EndpointMode is null && Runs(service, ServerWords) && !Runs(service, SentinelWords)
                    ? service with
                    {
                        EndpointMode = EndpointMode.Dnsrr,
                    }
                    : service
            )
            : services;

    // In a command, the bare word is usually the host name of a server.
    private static bool Runs(ServiceSpec service, string[] words) =>
        (service.Container.Entrypoint ?? [])
            .Concat(service.Container.Command ?? [])
            .SelectMany(argument => argument.Split([' ', ';', '\n']))
            .Where(word => word is not ("redis" or "valkey"))
            .Append(ImageReferenceParser.GetRepository(service.Container.Image))
            .Any(word => words.Contains(word.Split('/')[^1]));
}
