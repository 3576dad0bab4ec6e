using System.Text.Json;
using Cloud.Ethereum.Inputs;
using Cloud.Fleet;
using Cloud.Harness;
using Cloud.Protocol.Time;
using Cloud.Settlement.Joining;
using Cloud.Silo;
using Cloud.Silo.Clustering;
using Cloud.Silo.Hosting;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cloud.Host.Tests;

/// <summary>Durations, URLs and connection strings in their usual spellings.</summary>
public sealed class TypedSettingTests
{
    [Theory]
    [InlineData(0d, "0", "0s", "0ms", "00:00:00")]
    [InlineData(0.2, "200ms", ".2s", "200 MS", "00:00:00.2")]
    [InlineData(5400d, "90m", "1.5h", "1h30m", "1h 30min", " 90 minutes\r", "01:30:00", "1:30")]
    [InlineData(172_800d, "2d", "48h", "2 days", "48:00:00", "2.00:00:00", "2:00:00:00")]
    [InlineData(null, "", "5", "-1s", "1M", "1,5s", "5 parsecs", "s", "1e9d", "00:61:00", "99999999999d", "NaNs")]
    public void Spellings_of_a_duration_give_the_same(double? seconds, params string[] spellings) =>
        Assert.All(spellings, text => Assert.Equal(seconds, Durations.Parse(text)?.TotalSeconds));

    /// <summary>Another test holds these defaults against those that docs/reference/settings.md prints.</summary>
    [Fact]
    public void Each_setting_accepts_its_printed_default() => Assert.All(
        HostSettings.Defaults.Where(static setting => setting.Value.Length > 0),
        setting =>
        {
            IConfiguration configuration =
                new ConfigurationBuilder().AddInMemoryCollection([new(setting.Name, setting.Value)]).Build();
            Assert.Equal(HostSettings.Defaults, HostSettings.ValuesIn(configuration));
        });

    [Theory]
    [InlineData("postgres://rollup:p%40ss%3Bw@db.example:5433/chain?sslmode=verify-full")]
    [InlineData(" postgresql://rollup:p@ss;w@db.example:5433/chain?sslmode=verify-full&sslrootcert=system")]
    [InlineData("jdbc:postgresql://db.example:5433/chain?user=rollup&password=p%40ss%3Bw&sslmode=verify-full")]
    [InlineData("host=db.example:5433 dbname=chain user=rollup password='p@ss;w' sslmode=verify-full")]
    [InlineData("Host=db.example:5433;Database=chain;Username=rollup;Password='p@ss;w';SSL Mode=VerifyFull")]
    public void Spellings_of_a_database_give_the_same(string text)
    {
        NpgsqlConnectionStringBuilder read = PostgreSqlHosts.SettingsOf(text, TimeSpan.FromSeconds(1));
        Assert.Equal(
            ("db.example:5433", "chain", "rollup", "p@ss;w", SslMode.VerifyFull, null),
            (read.Host, read.Database, read.Username, read.Password, read.SslMode, read.RootCertificate));
    }

    [Theory]
    [InlineData("postgres://db.example/chain?sslrootcert=system", SslMode.VerifyFull)]
    [InlineData("postgres://db.example/chain?sslmode=require&sslrootcert=root.crt", SslMode.VerifyCA)]
    [InlineData("host=db.example sslrootcert=root.crt sslmode=require", SslMode.VerifyCA)]
    [InlineData("host=db.example sslrootcert=root.crt sslmode=disable", SslMode.Disable)]
    [InlineData("postgres://db.example/chain?ssl=true&sslrootcert=root.crt", SslMode.VerifyCA)]
    [InlineData("jdbc:postgresql://db.example/chain?ssl&sslrootcert=root.crt", SslMode.VerifyCA)]
    [InlineData("postgres://db.example/chain?sslmode=verify-full&ssl=true", SslMode.VerifyFull)]
    [InlineData("postgres://db.example/chain?ssl=false", SslMode.Prefer)]
    public void The_servers_certificate_is_checked_where_libpq_would(string text, SslMode mode) =>
        Assert.Equal(mode, DatabaseConnection.Parse(text).SslMode);

    [Theory]
    [InlineData(true, "Host=db", "Host=127.0.0.1,db:5433", "postgres://db/chain?sslmode=allow")]
    [InlineData(false, "Host=db;SSL Mode=Disable", "postgres://db/chain?sslmode=verify-full", "no address")]
    [InlineData(false, "Host=127.0.0.1:5433,localhost", "Host=/run/postgresql", "postgres://[::1]/chain")]
    public void A_database_on_another_machine_needs_a_choice_of_TLS(bool isOpen, params string[] texts) =>
        Assert.All(texts, text => Assert.Equal(isOpen, DatabaseConnection.LeavesTlsToServer(text)));

    [Fact]
    public void A_url_can_name_several_hosts() =>
        Assert.Equal("one:5432,two:5433", DatabaseConnection.Parse("postgres://one:5432,two:5433/chain").Host);

    [Theory]
    [InlineData("mysql://rollup:some-word@db.example/chain")]
    [InlineData("postgres://rollup:some-word@db.example/chain?pool=3")]
    [InlineData("postgres://rollup:some-word@db.example/chain?ssl=some-word")]
    [InlineData("postgres://rollup:some-word@db.example/chain?sslmode=some-word")]
    [InlineData("postgres://rollup:some-word@db.example/chain?sslmode=require&sslrootcert=system")]
    [InlineData("postgres://rollup:some-word/x@db.example/chain")]
    [InlineData("Hots=db.example;Password=some-word")]
    [InlineData("Database=chain;Password=some-word")]
    public void A_database_that_cannot_be_read_gets_the_accepted_forms_and_keeps_its_password(string text)
    {
        string fault = Assert.Throws<ArgumentException>(() => DatabaseConnection.Parse(text)).ToString();
        Assert.Contains(DatabaseConnection.Forms, fault, StringComparison.Ordinal);
        Assert.DoesNotContain("some-word", fault, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(" HTTP://a%2Bb@host:1/x\r", "a+b")]
    [InlineData("https://:key@host", "key")]
    [InlineData("https://host", null)]
    public void A_url_has_its_key_before_the_host(string text, string? key) =>
        Assert.Equal(key, TypedUrl.KeyIn(TypedUrl.Http(text)!));

    [Theory]
    [InlineData("https://host/rpc", "https://host", null)]
    [InlineData("wss://host/bakery/ws/", "https://host/bakery", null)]
    [InlineData("http://host:81/bakery/rpc/pck_12ab", "http://host:81/bakery", "pck_12ab")]
    [InlineData("https://key@host/flashblocks", "https://host", "key")]
    [InlineData("https://host/rpc/bakery", "https://host/rpc/bakery", null)]
    [InlineData("https://host/grpc", "https://host/grpc", null)]
    public void The_url_of_an_endpoint_names_its_gateway(string text, string gateway, string? key)
    {
        PeerUrl peer = new(new Uri(text));
        Assert.Equal((gateway, key), (peer.Name, peer.ApiKey));
    }

    [Theory]
    [InlineData(true, "\u092c\u093e\u091c\u093c\u093e\u0930", "\u0e23\u0e49\u0e32\u0e19", "Cafe\u0301")]
    [InlineData(true, "\u0646\u0627\u0645\u0647\u200c\u0647\u0627", "\U00020BB7\u7530\u3000\u3007")]
    [InlineData(false, "", "\u0301", "a\u202eb", "a\nb", "a\u2028b", "<b>")]
    public void A_title_is_words_of_any_script(bool isTaken, params string[] titles) => Assert.All(
        titles, title => Assert.Equal(isTaken, new GuestRequest { Title = title }.Check("bakery").Fault is null));

    [Fact]
    public void The_client_of_the_first_guide_knows_every_status()
    {
        string sample = File.ReadAllText(Path.Combine(Checkout.Root, "clients/verify/src/client/status.ts"));
        JsonElement states = JsonElement
            .Parse(File.ReadAllText(Path.Combine(Checkout.Root, "Gateway/Status/status.openapi.json")))
            .GetProperty("components").GetProperty("schemas").GetProperty("TransactionState").GetProperty("enum");
        Assert.All(states.EnumerateArray(), state => Assert.Contains($"'{state}'", sample, StringComparison.Ordinal));
    }
}
