#!/usr/bin/env bash
# OpenTelemetry.Exporter.Prometheus.AspNetCore 1.20.1-beta.1 (.NET SDK 10): a series without labels, with ScopeInfoEnabled = false.
#
# Guess: it is written as `orders 7`, as Prometheus's own client libraries do.
# Seen:  `orders{} 7`. Prometheus reads it, but scripts and checks that look for the name followed by a space find nothing.
set -euo pipefail
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cat >"$folder/program.cs" <<'CS'
#:sdk Microsoft.NET.Sdk.Web
#:package OpenTelemetry.Exporter.Prometheus.AspNetCore@1.20.1-beta.1
#:property PublishAot=false
using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;

using var meter = new Meter("shop");
meter.CreateObservableGauge("orders", () => 7);
using var provider = Sdk.CreateMeterProviderBuilder()
    .AddMeter("shop")
    .AddPrometheusExporter(options => options.ScopeInfoEnabled = false)
    .Build();
var builder = WebApplication.CreateSlimBuilder();
builder.Logging.ClearProviders();
builder.WebHost.UseUrls("http://127.0.0.1:0");
await using var app = builder.Build();
app.MapPrometheusScrapingEndpoint("/metrics", provider, null, null);
await app.StartAsync();
using var http = new HttpClient();
Console.WriteLine(await http.GetStringAsync($"{app.Urls.Single()}/metrics"));
CS
cd "$folder"
dotnet run program.cs | grep -Fx 'orders{} 7'
