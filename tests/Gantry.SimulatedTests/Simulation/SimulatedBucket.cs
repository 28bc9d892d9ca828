using System.Collections.Concurrent;
using System.Net;
using Gantry.Model.Backups;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>As much of S3 as backups of the cluster need. It keeps only the names of objects, and checks no signatures.</summary>
internal sealed class SimulatedBucket : IAsyncDisposable
{
    private const string Name = "backups";

    private readonly ConcurrentDictionary<string, bool> _keys = [];
    private readonly WebApplication _app;

    private SimulatedBucket()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));
        _app = builder.Build();
        _app.Run(async http =>
        {
            await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
            await http.Response.WriteAsync(Answer(http.Request, http.Response), http.RequestAborted);
        });
    }

    public bool RefusesRequests { get; set; }

    public S3Address Address => new($"s3://{Name}", _app.Urls.Single(), "us-east-1");

    public List<string> Keys => [.. _keys.Keys.Order(StringComparer.Ordinal)];

    /// <summary>Starts it, and makes it the storage of the cluster's backups.</summary>
    public static async Task<SimulatedBucket> StartAsync(TestCluster cluster)
    {
        var bucket = new SimulatedBucket();
        await bucket._app.StartAsync(TestContext.Current.CancellationToken);
        cluster.Client["AWS_ENDPOINT_URL"] = bucket._app.Urls.Single();
        cluster.Client["AWS_ACCESS_KEY_ID"] = "key";
        cluster.Client["AWS_SECRET_ACCESS_KEY"] = "secret";
        await cluster.RunAsync($"backup configure --s3 s3://{Name}");
        return bucket;
    }

    public void Add(string key) => _keys[key] = true;

    public void Remove(string key) => _keys.TryRemove(key, out _);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private string Answer(HttpRequest request, HttpResponse response)
    {
        var key = request.Path.Value![$"/{Name}".Length..].TrimStart('/');
        switch (RefusesRequests ? null : request.Method)
        {
            case "GET":
                var found = Keys.Where(name => name.StartsWith($"{request.Query["prefix"]}", StringComparison.Ordinal));
                return $"<ListBucketResult>{string.Concat(found.Select(name => $"<Contents><Key>{name}</Key></Contents>"))}</ListBucketResult>";
            case "POST" when request.Query.ContainsKey("uploads"):
                return "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>";
            case "PUT":
                response.Headers.ETag = "\"1\"";
                return "";
            case "POST":
                Add(key);
                return "<CompleteMultipartUploadResult></CompleteMultipartUploadResult>";
            case "DELETE":
                Remove(key);
                return "";
            default:
                response.StatusCode = StatusCodes.Status403Forbidden;
                return "<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>";
        }
    }
}
