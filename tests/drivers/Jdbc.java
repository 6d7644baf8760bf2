// JDBC runs the statements of exchange.py, and asks for the shape of their tables.
import module java.sql;

String cell(Object value) {
  return switch (value) {
    case null -> "\\N";
    case Boolean b -> b ? "t" : "f";
    case byte[] bytes -> "\\x" + HexFormat.of().formatHex(bytes);
    default -> value.toString();
  };
}

String run(Connection db, String[] parts) throws SQLException {
  try (PreparedStatement statement = db.prepareStatement(parts[0].replaceAll("\\$\\d+", "?"))) {
    for (int i = 1; i < parts.length; i++) {
      String value = parts[i].substring(1);
      statement.setObject(i, parts[i].startsWith("i") ? Integer.valueOf(value) : value);
    }
    if (!statement.execute()) return "" + statement.getUpdateCount();
    StringJoiner lines = new StringJoiner("\u001e");
    for (ResultSet rows = statement.getResultSet(); rows.next(); ) {
      StringJoiner cells = new StringJoiner("\u001f");
      for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) cells.add(cell(rows.getObject(i)));
      lines.add(cells.toString());
    }
    return lines.toString();
  }
}

void expect(String wanted, ResultSet rows, String column) throws SQLException {
  StringJoiner found = new StringJoiner(" ");
  while (rows.next()) found.add(rows.getString(column));
  if (!found.toString().equals(wanted)) throw new AssertionError(column + ": " + found);
}

void main(String[] arguments) throws Exception {
  Connection db = DriverManager.getConnection(arguments[0]);
  for (String line : new String(System.in.readAllBytes()).split("\n")) {
    String answer;
    try {
      answer = run(db, line.split("\t"));
    } catch (SQLException e) {
      answer = "!" + e.getMessage().replace('\n', ' ');
    }
    System.out.write((answer + "\n").getBytes());
  }

  db.setAutoCommit(false);
  Statement select = db.createStatement();
  select.setFetchSize(5);
  ResultSet rows = select.executeQuery("SELECT * FROM things");
  int columns = rows.getMetaData().getColumnCount();
  PreparedStatement insert = db.prepareStatement("INSERT INTO twin VALUES (?" + ", ?".repeat(columns - 1) + ")");
  while (rows.next()) {
    for (int i = 1; i <= columns; i++) insert.setObject(i, rows.getObject(i));
    insert.addBatch();
  }
  insert.executeBatch();
  db.commit();

  DatabaseMetaData about = db.getMetaData();
  String schema = db.getSchema();
  expect(schema, about.getSchemas(null, schema), "TABLE_SCHEM");
  expect("tags things twin", about.getTables(null, schema, "%", new String[] {"TABLE"}), "TABLE_NAME");
  expect("int4 text int4", about.getColumns(null, schema, "tags", "%"), "TYPE_NAME");
  expect("thing tag", about.getPrimaryKeys(null, schema, "tags"), "COLUMN_NAME");
  expect("things", about.getImportedKeys(null, schema, "tags"), "PKTABLE_NAME");
  expect("thing tag", about.getIndexInfo(null, schema, "tags", true, true), "COLUMN_NAME");
}
