using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Client.Routes;
using Gantry.Manager.Transport.OpenApi;
using Gantry.Model.Api;
using Gantry.UnitTests.Testing;

namespace Gantry.UnitTests.Manager.Transport.OpenApi;

/// <summary>Tests that the OpenAPI document matches the behaviour of each route.</summary>
public sealed class OpenApiDocumentTests
{
    private static readonly string[] Conditions = ["Idempotency-Key", "If-Match", "If-None-Match", "Last-Event-ID"];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_document_in_the_repository_is_current()
    {
        await using var rig = await ApiRig.StartAsync();

        GeneratedFile.AssertIsCurrent(
            "docs/openapi.json",
            $"{JsonNode.Parse(await OpenApiDocumentBuilder.WriteAsync(rig.App.Services, Ct))}\n"
        );
    }

    [Fact]
    public async Task A_header_is_documented_only_on_routes_that_read_it()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();

        // The Prefer header never causes an error. It only shortens the response.
        var operations = (await OperationsAsync(rig))
            .Select(o => o with { Headers = [.. o.Headers.Where(h => h != "Prefer")] })
            .ToList();

        foreach (var operation in operations)
        {
            List<string> read = [];
            foreach (var header in Conditions)
            {
                if (await ReadsAsync(rig, operation, header))
                    read.Add(header);
            }

            Assert.True(
                operation.Headers.SequenceEqual(read),
                $"{operation} reads [{string.Join(", ", read)}] and says [{string.Join(", ", operation.Headers)}]"
            );
        }

        Assert.Equal(Conditions, operations.SelectMany(o => o.Headers).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Watchable_routes_document_an_event_stream_response()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();

        foreach (var operation in (await OperationsAsync(rig)).Where(o => o.Method == "GET"))
        {
            using var response = await rig.SendAsync(
                HttpMethod.Get,
                await PathAsync(rig, operation),
                body: null,
                ("Accept", "text/event-stream")
            );

            var isWatched = response.Content.Headers.ContentType?.MediaType == "text/event-stream";
            Assert.True(
                isWatched == operation.Types.Contains("text/event-stream"),
                $"{operation} answers with events: {isWatched}, and says [{string.Join(", ", operation.Types)}]"
            );
            Assert.Equal(isWatched, operation.Query.Contains("watch"));
        }
    }

    [Fact]
    public async Task Every_problem_status_is_documented_where_it_can_occur()
    {
        await using var rig = await DryRunTests.PrepareRigAsync();
        var operations = await OperationsAsync(rig);
        int[] ofAnyRoute = [400, 401, 403, 421, 500];
        int[] ofChanges = [404, 409, 412, 413, 422, 503, 507];

        Assert.All(operations, o => Assert.Empty(ofAnyRoute.Except(o.Statuses)));
        Assert.All(
            operations.Where(o =>
                o.Method != "GET" && o.Pattern is not ("/v1/login" or "/v1/login/sso/token" or "/v1/logout")
            ),
            o => Assert.Empty(ofChanges.Except(o.Statuses))
        );
        Assert.All(operations.Where(o => o.Headers.Contains("Last-Event-ID")), o => Assert.Contains(410, o.Statuses));

        // The only undocumented statuses are those of the method and content type checks, which precede routing, and of
        // the worker link.
        var documented = operations.SelectMany(o => o.Statuses).ToHashSet();
        Assert.Equal(
            [405, 415],
            ProblemCodeTableTests.Known().Select(p => p.Status).Distinct().Where(s => !documented.Contains(s)).Order()
        );
    }

    [Fact]
    public async Task Types_and_their_properties_are_described_by_their_comments()
    {
        await using var rig = await ApiRig.StartAsync();
        using var document = JsonDocument.Parse(await OpenApiDocumentBuilder.WriteAsync(rig.App.Services, Ct));
        var schemas = document.RootElement.GetProperty("components").GetProperty("schemas");

        Assert.Equal("How one task of a deployment failed.", GetDescription(schemas.GetProperty("TaskFailure")));
        Assert.Equal(
            "Its name, for example `shop_web.1`.",
            GetDescription(schemas.GetProperty("TaskFailure").GetProperty("properties").GetProperty("task"))
        );
        Assert.Equal("A list returned by the API.", GetDescription(schemas.GetProperty("ListResponseOfEventItem")));

        static string? GetDescription(JsonElement schema) => schema.GetProperty("description").GetString();
    }

    [Theory]
    [InlineData("GET", "/v1/stacks/{name}", "/v1/stacks/nosuch", 404)]
    [InlineData("GET", "/v1/stacks/{name}/services", "/v1/stacks/nosuch/services", 404)]
    [InlineData("GET", "/v1/services", "/v1/services?stack=nosuch", 404)]
    [InlineData("GET", "/v1/services/{service}", "/v1/services/twice", 409)]
    [InlineData("GET", "/v1/services/{service}/explanation", "/v1/services/twice/explanation", 409)]
    [InlineData("GET", "/v1/services/{service}/logs", "/v1/services/twice/logs", 409)]
    [InlineData("GET", "/v1/tasks", "/v1/tasks?service=twice", 409)]
    [InlineData("GET", "/v1/tasks/{task}", "/v1/tasks/nosuch", 404)]
    [InlineData("GET", "/v1/usage/tasks", "/v1/usage/tasks?service=twice", 409)]
    [InlineData("GET", "/v1/nodes/{node}", "/v1/nodes/nosuch", 404)]
    [InlineData("GET", "/v1/nodes/{node}/leaving", "/v1/nodes/nosuch/leaving", 404)]
    [InlineData("GET", "/v1/deployments/{deployment}", "/v1/deployments/nosuch", 404)]
    [InlineData("GET", "/v1/networks/{network}", "/v1/networks/nosuch", 404)]
    [InlineData("GET", "/v1/registries/{host}", "/v1/registries/nosuch", 404)]
    [InlineData("POST", "/v1/services/{service}/restart", "/v1/services/twice/restart", 409)]
    public async Task An_unknown_or_ambiguous_name_gets_the_documented_response(
        string method,
        string pattern,
        string path,
        int status
    )
    {
        await using var rig = await ApiRig.StartAsync();
        (await rig.DeployAsync("one", "services: {twice: {image: web:1}}")).Dispose();
        (await rig.DeployAsync("two", "services: {twice: {image: web:1}}")).Dispose();
        await rig.WaitUntilAsync(state => state.Services.Count() == 2);

        using var response = await rig.SendAsync(new HttpMethod(method), path);

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Contains(
            status,
            (await OperationsAsync(rig)).Single(o => (o.Method, o.Pattern) == (method, pattern)).Statuses
        );
    }

    [Fact]
    public async Task Every_value_has_one_type_and_every_operation_its_own_ID()
    {
        await using var rig = await ApiRig.StartAsync();
        var document = JsonNode.Parse(await OpenApiDocumentBuilder.WriteAsync(rig.App.Services, Ct))!;
        var schemas = document["components"]!["schemas"]!.AsObject();

        Assert.DoesNotContain(schemas, schema => schema.Value!["type"] is null);
        Assert.Equal("integer", $"{schemas["TaskItem"]!["properties"]!["slot"]!["type"]}");
        Assert.Contains("deployer", schemas["Role"]!["enum"]!.AsArray().GetValues<string>());
        Assert.Distinct(
            from path in document["paths"]!.AsObject()
            from operation in path.Value!.AsObject()
            select $"{operation.Value!["operationId"]}"
        );
    }

    /// <summary>Whether the route reads the header, shown by the expected error for an unusable value.</summary>
    private static async Task<bool> ReadsAsync(ApiRig rig, Operation operation, string header)
    {
        var (value, status) = header switch
        {
            "Idempotency-Key" => (new string('k', 256), 400),
            "If-Match" => ("\"1.999999\"", 412),
            "If-None-Match" => ("*", 412),
            "Last-Event-ID" => ("99.1", 410),
            _ => throw new ArgumentOutOfRangeException(nameof(header), header, "No such probe."),
        };
        var flag = operation.Query.FirstOrDefault(q => q is "dryRun" or "watch");
        var path = await PathAsync(rig, operation) + (flag is null ? "" : $"?{flag}=true");
        var body = DryRunTests.Bodies.GetValueOrDefault($"{operation.Method} {operation.Pattern}");
        using var response = await rig.SendAsync(
            new HttpMethod(operation.Method),
            path,
            body is { Length: > 0 } ? body : null,
            (header, value)
        );
        if ((int)response.StatusCode != status)
            return false;
        var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
        return status != 400 || problem.Detail.Contains(header, StringComparison.Ordinal);
    }

    private static async Task<string> PathAsync(ApiRig rig, Operation operation)
    {
        var deployment = (await rig.CallAsync(DeploymentApi.List)).Items[0].Id.ToString();
        return DryRunTests
            .FillPattern(operation.Pattern)
            .Replace("{task}", "shop_web.1", StringComparison.Ordinal)
            .Replace("{deployment}", deployment, StringComparison.Ordinal)
            .Replace("{volume}", "shop_data", StringComparison.Ordinal)
            .Replace("{network}", "shop_default", StringComparison.Ordinal);
    }

    private static async Task<List<Operation>> OperationsAsync(ApiRig rig)
    {
        using var document = JsonDocument.Parse(await OpenApiDocumentBuilder.WriteAsync(rig.App.Services, Ct));
        return
        [
            .. from path in document.RootElement.GetProperty("paths").EnumerateObject()
            from method in path.Value.EnumerateObject()
            let responses = method.Value.GetProperty("responses").EnumerateObject().ToList()
            select new Operation(
                method.Name.ToUpperInvariant(),
                path.Name,
                GetParameters(method.Value, "header"),
                GetParameters(method.Value, "query"),
                [.. responses.Select(r => int.Parse(r.Name))],
                [.. responses.Where(r => r.Name == "200").SelectMany(r => GetContent(r.Value))]
            ),
        ];
    }

    private static IReadOnlyList<string> GetParameters(JsonElement operation, string place) =>
        operation.TryGetProperty("parameters", out var parameters)
            ?
            [
                .. parameters
                    .EnumerateArray()
                    .Where(p => p.GetProperty("in").GetString() == place)
                    .Select(p => p.GetProperty("name").GetString()!)
                    .Order(StringComparer.Ordinal),
            ]
            : [];

    private static IEnumerable<string> GetContent(JsonElement response) =>
        response.TryGetProperty("content", out var content) ? content.EnumerateObject().Select(c => c.Name) : [];

    private sealed record Operation(
        string Method,
        string Pattern,
        IReadOnlyList<string> Headers,
        IReadOnlyList<string> Query,
        IReadOnlyList<int> Statuses,
        IReadOnlyList<string> Types
    )
    {
        public override string ToString() => $"{Method} {Pattern}";
    }
}
