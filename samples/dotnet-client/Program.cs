// Prints the services of a cluster, and then each change. See docs/api.md.
using System.Security.Cryptography.X509Certificates;
using Gantry.Client;
using Gantry.Client.Routes;

if (args is not [var manager, var caFile])
{
    await Console.Error.WriteLineAsync("Usage: GANTRY_TOKEN=TOKEN ListServices https://MANAGER:4000 CA_FILE");
    return 2;
}

var trust = new X509ChainPolicy
{
    TrustMode = X509ChainTrustMode.CustomRootTrust,
    RevocationMode = X509RevocationMode.NoCheck,
};
trust.CustomTrustStore.ImportFromPemFile(caFile);
using var http = new HttpClient(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } })
{
    BaseAddress = new Uri(manager),
};
http.DefaultRequestHeaders.Authorization = new("Bearer", Environment.GetEnvironmentVariable("GANTRY_TOKEN"));

var client = new GantryClient(http, TimeProvider.System);
while (true)
{
    try
    {
        await foreach (var update in client.WatchAsync(ServiceApi.List))
        {
            foreach (var service in update.Items)
                Console.WriteLine($"{service.FullName}: {service.InService} of {service.Wanted} ready");
        }
    }
    catch (IOException)
    {
        // The leader has changed. A new watch starts with the whole list.
    }
}
